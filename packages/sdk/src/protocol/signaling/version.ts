import type { ErrorMessage } from "./error.ts";

const UPDATE_SERVER = "Update the signaling server.";

/** Says which side to update. */
export function versionMismatch({
  server,
  client,
}: {
  readonly server: number;
  readonly client: number;
}): string {
  const fix =
    server < client ? UPDATE_SERVER : "Update Rivulet's scripts, or the app or command that has them.";
  return `The server uses protocol version ${server}, and the client version ${client}. ${fix}`;
}

/** The text of a server's error. A server of version 1 does not say what to update, and is always the older side. */
export function refusalText({ code, message }: ErrorMessage): string {
  return code === "version" && !message.includes("Update") ? `${message} ${UPDATE_SERVER}` : message;
}
