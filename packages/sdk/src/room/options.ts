import { RivuletError } from "../base/errors.ts";
import { CONNECTION_RULES, checkNames, checkRules, checkSignal } from "../platform/option-rules.ts";
import { pageUrl } from "../platform/urls.ts";
import { isRecord } from "../protocol/signaling/fields.ts";
import type { PublicRoom, RoomOptions, RoomServers } from "./api.ts";
import { readRoomLink } from "./link.ts";
import { MAX_CARD_BYTES } from "./mesh/frames.ts";
import { writeJson } from "./payload.ts";

export interface RoomSettings {
  readonly link: string;
  /** What the room's keys are derived from. */
  readonly secret: string;
  readonly servers: RoomServers;
  readonly state: Uint8Array;
  readonly maxMembers: number;
  readonly key: CryptoKeyPair | undefined;
  readonly admit: RoomOptions["admit"];
}

const MAX_MEMBERS = 256;

/** @throws RivuletError `bad-link`, `bad-option`, `message-too-large`. */
export function checkRoomOptions(room: string | PublicRoom, options: RoomOptions): RoomSettings {
  const invite = inviteOf(room);
  checkRules({ options }, [["options", isRecord, "an object with at least `signal`"]]);
  checkNames(options, [
    "signal",
    "token",
    "iceServers",
    "iceTransportPolicy",
    "state",
    "maxMembers",
    "key",
    "admit",
  ]);
  const {
    token = "",
    iceServers = [],
    iceTransportPolicy = "all",
    state = {},
    maxMembers = MAX_MEMBERS,
    key,
    admit,
  } = options;
  const servers = { signal: checkSignal(options.signal, pageUrl()), token, iceServers, iceTransportPolicy };
  checkRules<string>({ ...servers, maxMembers, key, admit }, [
    ...CONNECTION_RULES.filter(([name]) => name in servers),
    [
      "maxMembers",
      () => Number.isInteger(maxMembers) && maxMembers >= 2 && maxMembers <= MAX_MEMBERS,
      `an integer from 2 to ${MAX_MEMBERS}`,
    ],
    [
      "key",
      () => key === undefined || [key?.privateKey, key?.publicKey].every(isSigningKey),
      "the result of `await newMemberKey()`",
    ],
    ["admit", () => admit === undefined || typeof admit === "function", "a function"],
  ]);
  return { ...invite, servers, state: writeState({}, state), maxMembers, key, admit };
}

/** @throws RivuletError `bad-option`, `message-too-large`. */
export function writeState(before: object, state: object): Uint8Array {
  checkRules({ state }, [["state", isRecord, 'an object, such as { name: "Ada" }']]);
  const bytes = writeJson({ ...before, ...state });
  if (bytes.length <= MAX_CARD_BYTES) return bytes;
  throw new RivuletError(
    "message-too-large",
    `A state has at most ${MAX_CARD_BYTES} bytes, not ${bytes.length}. Send the rest on a topic.`,
  );
}

function inviteOf(room: string | PublicRoom): Pick<RoomSettings, "link" | "secret"> {
  const here = globalThis.location?.href ?? "";
  if (typeof room === "object" && room && "name" in room) {
    checkRules(room, [["name", (given) => typeof given === "string" && given !== "", "a non-empty string"]]);
    return { link: here, secret: `name ${String(room.name).normalize()}` };
  }
  const { token, page = here.split("#")[0] } = readRoomLink(room as string);
  return { link: page ? `${page}#${token}` : token, secret: token };
}

function isSigningKey(key: CryptoKey | undefined): boolean {
  const algorithm = key?.algorithm as EcKeyAlgorithm | undefined;
  return algorithm?.name === "ECDSA" && algorithm.namedCurve === "P-256";
}
