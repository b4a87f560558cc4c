// npm run api: writes the reports of the public types anew.
import { writeFileSync } from "node:fs";
import { PACKAGES, reportFile, reportOf } from "./report.ts";

for (const name of PACKAGES) {
  writeFileSync(reportFile(name), reportOf(name));
  console.log(`Wrote ${reportFile(name)}`);
}
