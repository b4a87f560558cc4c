export interface LiveSegment {
  readonly name: string;
  readonly bytes: Uint8Array;
}

export interface LiveChannelOptions {
  readonly segmentSeconds: number;
  /** How many segments the playlist names. */
  readonly windowSegments: number;
  /** The segment of this number, from 0 on; undefined when there are no more. */
  segment(number: number): LiveSegment | undefined | Promise<LiveSegment>;
  /** The playlist that names these segments, `first` being the number of the first. */
  playlist(names: readonly string[], first: number): string;
  /** Puts a file where the site serves it, or another version of it. */
  write(name: string, bytes: Uint8Array): void | Promise<void>;
  /** The segment left the playlist as long ago as it was in it. */
  remove?(name: string): void | Promise<void>;
  /** A new playlist is out. */
  onPlaylist?(): void;
}

/**
 * A live packager: segments that are there already appear one by one, at the pace of the clock, and the playlist
 * `index.m3u8` names the newest.
 */
export class LiveChannel {
  readonly segmentMs: number;
  readonly #options: LiveChannelOptions;
  readonly #published: LiveSegment[] = [];
  #timer: ReturnType<typeof setTimeout> | undefined;
  #advancing: Promise<void> = Promise.resolve();
  #hasEnded = false;
  #failure: unknown;

  constructor(options: LiveChannelOptions) {
    this.#options = options;
    this.segmentMs = options.segmentSeconds * 1000;
  }

  /** All segments so far, oldest first. */
  get published(): readonly LiveSegment[] {
    if (this.#failure) throw this.#failure;
    return this.#published;
  }

  /** Publishes a whole window, then a segment at a time until there are no more. */
  async start(): Promise<void> {
    await this.add(this.#options.windowSegments);
    this.#schedule(performance.now() + this.segmentMs);
  }

  /** Publishes this many segments now, in one playlist. A channel that was not started goes on only by this. */
  async add(count: number): Promise<void> {
    for (let i = 0; i < count; i++) await this.#publish();
    await this.#writePlaylist();
  }

  /** Resolves when nothing is written any more. */
  async stop(): Promise<void> {
    this.#hasEnded = true;
    clearTimeout(this.#timer);
    await this.#advancing;
  }

  /** Waits until this many segments are out; false when the channel ends before. */
  async until(count: number): Promise<boolean> {
    while (this.published.length < count) {
      if (this.#hasEnded) return false;
      await new Promise((resolve) => setTimeout(resolve, 50));
    }
    return true;
  }

  #schedule(at: number): void {
    if (this.#hasEnded) return;
    this.#timer = setTimeout(() => {
      this.#advancing = this.#advance().then(
        () => this.#schedule(at + this.segmentMs),
        (error: unknown) => {
          this.#failure = error;
        },
      );
    }, at - performance.now());
  }

  async #advance(): Promise<void> {
    await this.#publish();
    if (this.#hasEnded) return;
    await this.#writePlaylist();
    const old = this.#published.at(-1 - 2 * this.#options.windowSegments);
    if (old) await this.#options.remove?.(old.name);
  }

  async #publish(): Promise<void> {
    const segment = await this.#options.segment(this.#published.length);
    if (!segment) {
      this.#hasEnded = true;
      return;
    }
    await this.#options.write(segment.name, segment.bytes);
    this.#published.push(segment);
  }

  async #writePlaylist(): Promise<void> {
    const { windowSegments, playlist, write, onPlaylist } = this.#options;
    const first = Math.max(0, this.#published.length - windowSegments);
    const names = this.#published.slice(first).map(({ name }) => name);
    await write("index.m3u8", new TextEncoder().encode(playlist(names, first)));
    onPlaylist?.();
  }
}
