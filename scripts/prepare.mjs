// Run by npm before it packs a package, so that no tarball is empty or older than its sources.
import { ensureBuilt, ensureInstalled } from "./setup/ensure.mjs";

ensureInstalled();
ensureBuilt();
