import type { Scenario } from "../tool/scenario.ts";
import { audience, audienceIdeal, few, lowLatency } from "./audience.ts";
import { catalogue } from "./catalogue.ts";
import { churn } from "./churn.ts";
import { cost } from "./cost.ts";
import { datacenter } from "./datacenter.ts";
import { evening, event } from "./event.ts";
import { flashCrowd } from "./flash-crowd.ts";
import { freeRiders } from "./free-riders.ts";
import { kraken } from "./kraken.ts";
import { lookup } from "./lookup.ts";
import { manyBlobs } from "./many-blobs.ts";
import { noServer } from "./no-server.ts";
import { office } from "./office.ts";
import { poison } from "./poison.ts";
import { room } from "./room.ts";
import { search } from "./search.ts";
import { traces } from "./traces.ts";

/** Every scenario, in the order of the list. */
export const SCENARIOS: readonly Scenario[] = [
  event,
  evening,
  traces,
  few,
  audienceIdeal,
  audience,
  catalogue,
  office,
  lowLatency,
  kraken,
  manyBlobs,
  datacenter,
  flashCrowd,
  churn,
  freeRiders,
  poison,
  noServer,
  lookup,
  search,
  room,
  cost,
];
