import { lastOf } from "../../base/compat.ts";
import { isInstance } from "../../base/realms.ts";
import { listen } from "../../platform/abort.ts";
import { FULL_HEIGHT } from "./signals.ts";
import { type Incoming, Outgoing } from "./streams.ts";

/** Each new size costs a key frame, so a window that is being resized asks for few. */
const HEIGHTS = [0, 90, 180, 270, 360, 540, 720, 1080, 1440];
const ELEMENT_EVENTS = ["resize", "enterpictureinpicture", "leavepictureinpicture"];

export interface PlaybackOwner {
  /** `height` has changed. */
  resized(): void;
  blocked(): void;
}

/** One stream in one element. */
export class Playback {
  readonly source: Incoming | Outgoing;
  /** The video height that the element needs, in pixels; 0 while nobody can see it. */
  height = 0;
  /** The element was muted here, because the browser refused to autoplay audio. */
  #isBlocked = false;
  readonly #element: HTMLMediaElement;
  readonly #owner: PlaybackOwner;
  /** Observers and visibility belong to one document. */
  #document: Document | undefined;
  #observing: AbortController | undefined;
  #isStopped = false;
  #tracks: readonly MediaStreamTrack[] = [];
  #isInView = false;

  constructor(source: Incoming | Outgoing, element: HTMLMediaElement, owner: PlaybackOwner) {
    this.source = source;
    this.#element = element;
    this.#owner = owner;
    element.autoplay = true;
    // An iPhone would open it on the whole screen.
    element.setAttribute("playsinline", "");
    this.#followElement();
  }

  /** Gives the element the stream's present tracks. */
  update(): void {
    this.#followElement();
    const tracks = this.source.stream.getTracks().filter((track) => this.#plays(track));
    if (tracks.length === this.#tracks.length && tracks.every((track) => this.#tracks.includes(track)))
      return;
    this.#tracks = tracks;
    this.#element.srcObject = tracks.length > 0 ? new MediaStream(tracks) : null;
    // With other tracks the browser may decide otherwise.
    if (this.#isBlocked) this.resume();
    else this.#start();
  }

  resume(): void {
    if (!this.#isBlocked) return;
    this.#isBlocked = false;
    this.#element.muted = false;
    this.#start();
  }

  stop(): void {
    this.#isStopped = true;
    this.#observing?.abort();
    this.#element.srcObject = null;
    if (this.#isBlocked) this.#element.muted = false;
  }

  /** No event tells that an element was moved to another document, as into a picture-in-picture window. */
  #followElement(): void {
    const element = this.#element;
    const document = element.ownerDocument;
    if (document === this.#document) return;
    this.#document = document;
    this.#observing?.abort();
    this.#observing = new AbortController();
    const { signal } = this.#observing;
    // The content of a <template> has no window until it is inserted.
    const view = document.defaultView ?? window;
    const measure = (): void => this.#measure();
    const observers = [
      new view.ResizeObserver(measure),
      new view.IntersectionObserver((entries) => {
        this.#isInView = lastOf(entries)?.isIntersecting ?? false;
        measure();
      }),
    ];
    for (const observer of observers) {
      observer.observe(element);
      signal.addEventListener("abort", () => observer.disconnect());
    }
    listen(document, "visibilitychange", measure, { until: signal });
    for (const name of ELEMENT_EVENTS) listen(element, name, measure, { until: signal });
    // The move may have paused it.
    this.#start();
  }

  #plays(track: MediaStreamTrack): boolean {
    if (this.source instanceof Outgoing) return track === this.source.track("video");
    if (track.kind === "audio") return true;
    // An element plays no audio while it waits for its first frame, and at height 0 none comes.
    const hasFrame = this.#tracks.includes(track) && this.#element.readyState > 0;
    return hasFrame || (this.height > 0 && this.source.height > 0);
  }

  #start(): void {
    if (this.#tracks.length === 0) return;
    this.#element.play().catch((error: Error) => {
      if (error.name !== "NotAllowedError" || this.#isStopped || this.#element.muted) return;
      this.#element.muted = true;
      this.#start();
      this.#isBlocked = true;
      if (this.#tracks.some(({ kind }) => kind === "audio")) this.#owner.blocked();
    });
  }

  #measure(): void {
    if (this.#isStopped) return;
    this.#followElement();
    const needed = this.#neededHeight();
    const height = HEIGHTS.find((step) => step >= needed) ?? FULL_HEIGHT;
    if (height === this.height) return;
    this.height = height;
    this.#owner.resized();
  }

  #neededHeight(): number {
    const element = this.#element;
    if (!isInstance(element, HTMLVideoElement)) return 0;
    const { ownerDocument, clientWidth, clientHeight, videoWidth, videoHeight } = element;
    if (ownerDocument.pictureInPictureElement === element) return FULL_HEIGHT;
    if (!this.#isInView || ownerDocument.hidden) return 0;
    const view = ownerDocument.defaultView ?? window;
    const isCropped = videoWidth > 0 && view.getComputedStyle(element).objectFit === "cover";
    const height = Math.max(clientHeight, isCropped ? (clientWidth * videoHeight) / videoWidth : 0);
    // A few pixels more are not worth the next step.
    return 0.95 * height * view.devicePixelRatio;
  }
}
