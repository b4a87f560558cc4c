// Run by npm before it packs a package, also for an install from a git URL: no tarball is to be empty or out of date.
import { ensureBuilt, ensureInstalled, hasBuildTools } from "./setup/ensure.ts";

// `prepare` also ends each `npm install` here, which may have left the build's tools out on purpose.
const endsInstall = process.env.npm_lifecycle_event === "prepare";
if (!endsInstall) ensureInstalled();
if (!endsInstall || hasBuildTools()) ensureBuilt();
