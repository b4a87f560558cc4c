// Is loaded before the command line, so that the size of its process shows what it keeps, not what it has yet to collect.
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

setFlagsFromString("--expose-gc");
const collect = runInNewContext("gc");
setInterval(() => collect(), 1000).unref();
