import { startSignalingServer } from "#signaling/index.ts";
import { SILENT_LOGGER } from "#test/support/signaling/silent-logger.ts";
import { webTorrentTrackerContract } from "../../contracts/webtorrent-tracker.ts";

webTorrentTrackerContract("Rivulet", async () => {
  const server = await startSignalingServer({ port: 0 }, { logger: SILENT_LOGGER });
  return { url: `${server.url}/announce`, close: () => server.close() };
});
