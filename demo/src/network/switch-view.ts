import { pageElement } from "../page-element.ts";
import { setText } from "../panel/element.ts";
import { formatBytes } from "../panel/format.ts";
import type { LiveStats } from "../panel/live.ts";
import { type NetworkState, SWITCH_PATH } from "./state.ts";

/** The switch, and what it means for this viewer. */
export class SwitchView {
  /** The state in which this viewer came. */
  readonly arrival: Promise<NetworkState>;
  readonly #switch = pageElement<HTMLButtonElement>("#switch");
  #state: NetworkState | undefined;
  #stats: LiveStats | undefined;
  #cameWhileOn: boolean | undefined;

  constructor() {
    const socket = new WebSocket(`ws://${location.host}${SWITCH_PATH}`);
    this.arrival = new Promise((resolve, reject) => {
      socket.onmessage = ({ data }: MessageEvent<string>) => {
        const state = JSON.parse(data) as NetworkState;
        this.#show(state);
        resolve(state);
      };
      socket.onclose = () => {
        const message = "The demo does not answer. Run npm start, and open the address that it prints.";
        this.#switch.disabled = true;
        say("server", { tone: "off", title: "Unknown", text: message });
        reject(new Error(message));
      };
    });
    this.#switch.addEventListener("click", () => socket.send(this.#state?.isOn ? "off" : "on"));
  }

  update(stats: LiveStats): void {
    this.#stats = stats;
    const { peerBytes, originBytes, tracker } = stats;
    const came = `You came while the server was ${this.#cameWhileOn ? "on" : "off"}.`;
    const text = `${came} The origin sent ${originBytes > 0 ? formatBytes(originBytes) : "nothing"}.`;
    say("you", { tone: peerBytes > 0 ? "good" : "", title: `${formatBytes(peerBytes)} from peers`, text });
    const superPeer = this.#state?.superPeer;
    if (superPeer?.kind === "missing")
      say("super-peer", {
        tone: "off",
        title: "Not running",
        text: `So newcomers need the server. ${superPeer.why}`,
      });
    else if (tracker === "down")
      say("super-peer", {
        tone: "off",
        title: "Out of reach",
        text: "It is on the loopback address, which Firefox does not dial.",
      });
    else
      say("super-peer", {
        tone: "",
        title: "Running",
        text: "Pages dial it directly, and find each other through it.",
      });
  }

  #show(state: NetworkState): void {
    this.#state = state;
    this.#cameWhileOn ??= state.isOn;
    if (this.#stats) this.update(this.#stats);
    this.#switch.disabled = false;
    this.#switch.setAttribute("aria-checked", String(state.isOn));
    if (state.isOn) say("server", { tone: "", title: "On", text: "It introduces viewers to each other." });
    else say("server", { tone: "off", title: "Off", text: "Stopped for all viewers of this page." });
  }
}

function say(
  id: string,
  { tone, title, text }: { tone: "" | "good" | "off"; title: string; text: string },
): void {
  pageElement<HTMLElement>(`#${id}`).dataset.tone = tone;
  setText(pageElement(`#${id} strong`), title);
  setText(pageElement(`#${id} p`), text);
}
