import type { Plugin } from "../../client/session/plugin.ts";
import { Streams } from "./streams.ts";

export const streams: Plugin = { start: (session) => new Streams({ ...session.parts, session }) };
