import { type QualityChange, type ReportMessage, SIGNAL_VERSION } from "@rivulet/sdk/protocol";
import type { Identity } from "./identities.ts";
import { TestClient } from "./test-client.ts";

export type ReportFields = Partial<Omit<ReportMessage, "quality">> & {
  readonly quality?: Partial<QualityChange>;
};

/** A report in which nothing happened but what is given. Its bytes from the origin are not compressed. */
export function reportOf({ quality, originBytes = {}, ...given }: ReportFields = {}): ReportMessage {
  return {
    type: "report",
    group: "peers",
    originBytes,
    originDecodedBytes: Object.values(originBytes).reduce((sum, bytes) => sum + bytes, 0),
    peerBytes: 0,
    storeBytes: 0,
    uploadedBytes: 0,
    wastedBytes: 0,
    dials: 0,
    dialsOpened: 0,
    ...given,
    quality: { playedMs: 0, stalledMs: 0, stalls: 0, ...quality },
  };
}

/** A real WebSocket of a page on this site, after its hello. */
export async function pageOn(url: string, origin: string, { peer, secret }: Identity): Promise<TestClient> {
  const client = await TestClient.connect(url, { origin });
  client.send({ type: "hello", version: SIGNAL_VERSION, peer, secret, policy: true });
  await client.next("welcome");
  return client;
}

/** Resolves when the server has handled the report. */
export async function report(client: TestClient, fields: ReportFields): Promise<void> {
  client.send(reportOf(fields));
  client.send({ type: "ping" });
  await client.next("pong");
}
