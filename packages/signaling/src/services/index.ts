import type { ServiceContext } from "../core.ts";
import type { Service } from "../service.ts";
import { Codes } from "./codes/service.ts";
import { openManifests } from "./manifests/service.ts";
import { Policies } from "./policy/service.ts";
import { Reports } from "./reports/service.ts";
import { SiteGroups } from "./site-groups/service.ts";
import { StatusPage } from "./status/service.ts";
import { StunServer } from "./stun/service.ts";

/** Hooks are called in this order: a site group restricts the site's policy. */
export const SERVICES: readonly ((context: ServiceContext) => Service | Promise<Service>)[] = [
  (context) => new Policies(context),
  (context) => new SiteGroups(context),
  (context) => new StunServer(context),
  (context) => new Reports(context),
  (context) => new Codes(context),
  (context) => new StatusPage(context),
  openManifests,
];
