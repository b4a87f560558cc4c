import { WITHOUT_GPU } from "../../support/chromium.ts";

/** Chromium's arguments for the demo's pages, whose endless animations would be drawn 60 times a second. */
export const CHEAP_DRAWING = [...WITHOUT_GPU, "--force-prefers-reduced-motion"];
