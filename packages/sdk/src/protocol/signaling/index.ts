export type { ErrorCode } from "../../base/errors.ts";
// The server package imports nothing of the SDK but the protocol and the content, so what it needs of `base/` is
// exported here.
export { RivuletError } from "../../base/errors.ts";
export { hasPrivateDirective } from "../../base/http.ts";
export type { ContentId, DialId, PeerId } from "../../base/ids.ts";
export { parseContentId, parseDialId, parsePeerId } from "../../base/ids.ts";
export { meantName, nearestName } from "../../base/names.ts";
export { type Random, seededRandom } from "../../base/random.ts";
export { lenientText, savedText } from "../../base/saved-text.ts";
export { minute, second } from "../../base/time.ts";
export { type AnnounceMessage, decodePlaying, type Playing } from "./announce.ts";
export { type ClientMessage, decodeClientMessage, encodeClientMessage } from "./client-message.ts";
export type { CodeClientMessage, CodeServerMessage } from "./code.ts";
export {
  type ErrorMessage,
  type ErrorSubject,
  SIGNAL_CLOSE_CODES,
  SIGNAL_ERROR_CODES,
  type SignalCloseReason,
  type SignalErrorCode,
} from "./error.ts";
export type { FollowMessage, SegmentsMessage } from "./follow.ts";
export type { HelloMessage } from "./hello.ts";
export type { IceHandout, IceMessage, IceServer } from "./ice.ts";
export type { IntroducedMessage, IntroduceMessage, SignalData } from "./introduce.ts";
export type { LeaveMessage } from "./leave.ts";
export {
  MAX_CODE_NUMBER,
  MAX_DURATION_MS,
  MAX_FREE_CONNECTIONS,
  MAX_ICE_SERVERS,
  MAX_ICE_TEXT_LENGTH,
  MAX_PEERS_PER_REPLY,
  MAX_SIGNAL_BYTES,
  MAX_SIGNAL_DEPTH,
  MAX_SIGNAL_MESSAGE_BYTES,
  MAX_VOUCHED_SWARMS,
  SIGNAL_VERSION,
} from "./limits.ts";
export { directRoute, NAT_KINDS, type NatKind, parseNatKind } from "./nat.ts";
export { ADDRESS_GROUP, type PeerListing, type PeersMessage } from "./peers.ts";
export { type PingMessage, type PongMessage, UNREACHABLE_CAUSES, type UnreachableCause } from "./ping.ts";
export { OPEN_POLICY, POLICY_MODES, type PolicyMessage, type SitePolicy } from "./policy.ts";
export { type ContentKind, REASON_TEXTS, type ReasonText, rankReasons } from "./reason-texts.ts";
export {
  FALLBACK_REASONS,
  type FallbackReason,
  MAX_TITLE_LENGTH,
  type OriginBytesByReason,
  type QualityChange,
  REPORT_COUNTS,
  type ReportMessage,
  VISIT_GROUPS,
  type VisitGroup,
} from "./report.ts";
export { decodeServerMessage, encodeServerMessage, type ServerMessage } from "./server-message.ts";
export { versionMismatch } from "./version.ts";
export {
  decodeTitle,
  guardedSwarmName,
  type Title,
  type VouchedMessage,
  type VouchMessage,
} from "./vouch.ts";
export type { GuardInfo, ManifestServiceInfo, WelcomeMessage } from "./welcome.ts";
