import { RivuletError } from "./errors.ts";

// Not a unique symbol: the server's package has a copy of these types, and ids pass between the two.
type Branded<Name extends string> = string & { readonly "@rivulet/brand": Name };

/** Identifies a peer for one visit: the first 16 bytes of the SHA-256 of its secret, as 32 lower-case hex digits. */
export type PeerId = Branded<"PeerId">;
/** Identifies a content: the SHA-256 of its manifest, as 64 lower-case hex digits. */
export type ContentId = Branded<"ContentId">;
/** Identifies one connection attempt: 16 lower-case hex digits, chosen by the dialling peer. */
export type DialId = Branded<"DialId">;

export const PEER_ID_BYTES = 16;
export const CONTENT_ID_BYTES = 32;
export const DIAL_ID_BYTES = 8;

function parser<Id extends string>(what: string, bytes: number): (text: unknown) => Id {
  const shape = new RegExp(`^[0-9a-f]{${bytes * 2}}$`);
  return (text) => {
    if (typeof text !== "string" || !shape.test(text)) {
      throw new RivuletError("message-malformed", `A ${what} must be ${bytes * 2} lower-case hex digits.`);
    }
    return text as Id;
  };
}

/** These throw `message-malformed` for anything else. */
export const parsePeerId = /* @__PURE__ */ parser<PeerId>("peer id", PEER_ID_BYTES);
export const parseContentId = /* @__PURE__ */ parser<ContentId>("content id", CONTENT_ID_BYTES);
export const parseDialId = /* @__PURE__ */ parser<DialId>("dial id", DIAL_ID_BYTES);
