import { type Call, capture, type MediaKind, type SentStream } from "@rivulet/sdk/call";
import { pageElement } from "../page-element.ts";
import { ICON, iconButton, relabel, type Trouble, TroubleList } from "./controls.ts";
import type { Face } from "./faces.ts";
import { roomTrouble } from "./words.ts";

const KINDS = ["audio", "video"] as const;
const DEVICES = { audio: "microphone", video: "camera" } as const;
/** The tiles are small, and the video needs the CPU. */
const CAMERA = { facingMode: "user", width: 480, height: 360, frameRate: 24 };

/** One's own microphone and camera. Both begin off, and off means that the device is released. */
export class Devices {
  readonly #call: Call;
  readonly #face: Face;
  readonly #troubles = new TroubleList(() => "Dismiss");
  readonly #buttons = {
    audio: iconButton("", ICON.microphoneOff, () => void this.#toggle("audio")),
    video: iconButton("", ICON.cameraOff, () => void this.#toggle("video")),
  };
  readonly #tracks = new Map<string, MediaStreamTrack>();
  #sent: SentStream | undefined;
  #trouble: Trouble | undefined;
  /** The device whose permission prompt is open. */
  #requested: MediaKind | undefined;

  constructor(call: Call, face: Face) {
    this.#call = call;
    this.#face = face;
    pageElement("#me").append(this.#buttons.audio, this.#buttons.video);
    pageElement("#me").after(this.#troubles.element);
    this.#show();
  }

  stop(): void {
    for (const kind of KINDS) this.#turnOff(kind);
  }

  async #toggle(kind: MediaKind): Promise<void> {
    if (this.#tracks.has(kind)) return this.#turnOff(kind);
    if (this.#requested) return;
    if (this.#trouble) this.#troubles.hide(this.#trouble);
    this.#requested = kind;
    this.#show();
    try {
      await this.#turnOn(kind);
    } catch (error) {
      this.#turnOff(kind);
      this.#trouble = { ...roomTrouble(error), title: `Could not turn on your ${DEVICES[kind]}` };
      this.#troubles.show(this.#trouble);
    }
    this.#requested = undefined;
    this.#show();
  }

  async #turnOn(kind: MediaKind): Promise<void> {
    const stream = await capture(kind === "audio" ? { microphone: true } : { camera: CAMERA });
    const [track] = stream.getTracks();
    if (!track) return;
    this.#tracks.set(kind, track);
    // It was unplugged, or the permission was taken back.
    track.addEventListener("ended", () => this.#turnOff(kind));
    if (this.#sent) {
      this.#sent.mute(kind, false);
      await this.#sent.replace(track);
    } else {
      this.#sent = this.#call.send(stream);
      this.#call.play(this.#sent, this.#face.video);
    }
  }

  #turnOff(kind: MediaKind): void {
    this.#tracks.get(kind)?.stop();
    this.#tracks.delete(kind);
    this.#sent?.mute(kind);
    this.#show();
  }

  #show(): void {
    for (const kind of KINDS) {
      const button = this.#buttons[kind];
      const device = DEVICES[kind];
      const isOn = this.#tracks.has(kind);
      relabel(button, `Turn the ${device} ${isOn ? "off" : "on"}`, isOn ? device : `${device}Off`);
      button.classList.toggle("on", isOn);
      button.setAttribute("aria-busy", String(this.#requested === kind));
    }
    this.#face.showMuted({ audio: !this.#tracks.has("audio"), video: !this.#tracks.has("video") });
  }
}
