/** The WebSocket over which a page says `on` or `off`, and gets each new state. */
export const SWITCH_PATH = "/switch";

/** What the page loads by itself. The super peer lacks these, so a new viewer gets them from other viewers. */
export const FIRST_IMAGES = ["alpine-dawn.png", "aurora.png", "canyon.png"];

export type SuperPeerState =
  { readonly kind: "running"; readonly address: string } | { readonly kind: "missing"; readonly why: string };

export interface NetworkState {
  readonly signalUrl: string;
  readonly isOn: boolean;
  readonly superPeer: SuperPeerState;
}
