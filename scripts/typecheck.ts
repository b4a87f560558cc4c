// What is pure, without DOM or Node in sight; then what runs in browsers; then Node's code. Each reads the declarations of those before it.
import { spawnSync } from "node:child_process";
import { root } from "./root.ts";

const statuses = ["packages/sdk/tsconfig.pure.json", "tsconfig.pages.json", "tsconfig.json"].map(
  (project) => {
    // Each further checker computes the shared types again.
    const args = ["node_modules/typescript/bin/tsc", "-p", project, "--checkers", "1"];
    return spawnSync(process.execPath, args, { cwd: root, stdio: "inherit" }).status;
  },
);
process.exitCode = statuses.every((status) => status === 0) ? 0 : 1;
