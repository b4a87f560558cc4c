import { pageElement } from "../page-element.ts";
import { setText } from "../panel/element.ts";
import { formatBytes } from "../panel/format.ts";
import type { LiveStats } from "../panel/live.ts";
import { type NetworkState, SWITCH_PATH } from "./state.ts";

/** The switch, and what it means for this viewer. */
export class SwitchView {
  /** The state when this viewer joined. */
  readonly arrival: Promise<NetworkState>;
  readonly #switch = pageElement<HTMLButtonElement>("#switch");
  #state: NetworkState | undefined;
  #stats: LiveStats | undefined;
  #joinedWhileOn: boolean | undefined;

  constructor() {
    const socket = new WebSocket(`ws://${location.host}${SWITCH_PATH}`);
    this.arrival = new Promise((resolve, reject) => {
      socket.onmessage = ({ data }: MessageEvent<string>) => {
        const state = JSON.parse(data) as NetworkState;
        this.#show(state);
        resolve(state);
      };
      socket.onclose = () => {
        const message =
          "The demo server is not responding. Run npm start, and open the address that it prints.";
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
    const joined = `You joined while the server was ${this.#joinedWhileOn ? "on" : "off"}.`;
    const text = `${joined} The origin sent ${originBytes > 0 ? formatBytes(originBytes) : "nothing"}.`;
    say("you", { tone: peerBytes > 0 ? "good" : "", title: `${formatBytes(peerBytes)} from peers`, text });
    const superPeer = this.#state?.superPeer;
    if (superPeer?.kind === "missing")
      say("super-peer", {
        tone: "off",
        title: "Not running",
        text: `New viewers need the signaling server. ${superPeer.why}`,
      });
    else if (tracker === "down")
      say("super-peer", {
        tone: "off",
        title: "Unreachable",
        text: "It listens on the loopback address, which Firefox does not connect to.",
      });
    else
      say("super-peer", {
        tone: "",
        title: "Running",
        text: "Viewers connect to it directly and find each other through it.",
      });
  }

  #show(state: NetworkState): void {
    this.#state = state;
    this.#joinedWhileOn ??= state.isOn;
    if (this.#stats) this.update(this.#stats);
    this.#switch.disabled = false;
    this.#switch.setAttribute("aria-checked", String(state.isOn));
    if (state.isOn)
      say("server", { tone: "", title: "On", text: "It helps viewers find and connect to each other." });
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
