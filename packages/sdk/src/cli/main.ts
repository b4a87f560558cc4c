#!/usr/bin/env node
import { runCommandLine } from "./command-line.ts";
import { runInterruptibly } from "./signals.ts";

const args = process.argv.slice(2);
// Every user of the machine can read a command line. A title overwrites it.
if (args[0] === "get" || args[0] === "room" || args.some((arg) => /^--(password|token|ice)(=|$)/.test(arg)))
  process.title = `rivulet ${args[0]}`;

process.exitCode = await runInterruptibly(() => runCommandLine(args, process));
// On some systems pipes are written to later, and `process.exit` would lose the rest.
await Promise.all(
  [process.stdout, process.stderr].map((stream) => new Promise((written) => stream.write("", written))),
);
// The threads of WebRTC would keep the process alive for ten more seconds.
process.exit();
