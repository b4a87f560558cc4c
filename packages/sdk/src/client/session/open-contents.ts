import { RivuletError } from "../../base/errors.ts";
import type { ContentId } from "../../base/ids.ts";
import type { RunningContent } from "../../runtime/running-content.ts";
import type { RunningEngine } from "../../runtime/running-engine.ts";
import type { ManifestSource } from "./manifest-sources.ts";
import type { OpenManifest } from "./open-manifest.ts";

/** A page may never read a response. Beyond this number, those of the manifest that was dropped first fail. */
const MAX_DRAINING = 16;

interface OpenContentsPorts {
  readonly engine: Pick<RunningEngine, "load">;
  readonly create: (source: ManifestSource, engine: RunningContent) => OpenManifest;
  /** A manifest was opened or closed. */
  readonly onChange: () => void;
}

interface Content {
  /** See `placeOf`. */
  readonly place: string;
  readonly opening: Promise<OpenManifest>;
  open: OpenManifest | undefined;
  /** How many manifest URLs use it; 0 while it drains. */
  users: number;
}

/** The engine's contents. One that is dropped drains: it stays until the responses in flight are complete. */
export class OpenContents {
  readonly #ports: OpenContentsPorts;
  readonly #contents = new Map<ContentId, Content>();
  readonly #draining = new Set<OpenManifest>();
  #isClosed = false;

  constructor(ports: OpenContentsPorts) {
    this.#ports = ports;
  }

  get(content: ContentId): OpenManifest | undefined {
    return this.#contents.get(content)?.open;
  }

  /** In the order in which they were opened. */
  get all(): OpenManifest[] {
    return [...this.#contents.values()].flatMap(({ open }) => open ?? []);
  }

  /** Each call needs a call of `drop`. @throws RivuletError `destroyed`. */
  async open(source: ManifestSource): Promise<OpenManifest> {
    const content = this.#contents.get(source.manifest.content) ?? this.#load(source);
    // The same bytes in another folder list other URLs, and the engine needs another id for them.
    if (content.place !== placeOf(source))
      return this.open({ ...source, manifest: await source.manifest.withOtherId() });
    content.users++;
    if (content.open) this.#draining.delete(content.open);
    return content.opening;
  }

  drop(open: OpenManifest): void {
    const content = this.#contents.get(open.manifest.content);
    if (!content || --content.users > 0) return;
    this.#draining.add(open);
    void open.requests.ended().then(() => this.#closeDraining(open));
    const [oldest] = this.#draining;
    if (oldest && this.#draining.size > MAX_DRAINING) this.#closeDraining(oldest);
  }

  close(): void {
    this.#isClosed = true;
    this.#draining.clear();
    for (const open of this.all) open.stop(destroyed());
  }

  #load(source: ManifestSource): Content {
    const { engine, create, onChange } = this.#ports;
    const { content: id, geometry } = source.manifest;
    const open = async () => {
      const loaded = await engine.load(id, geometry);
      if (this.#isClosed) throw destroyed();
      const opened = create(source, loaded);
      content.open = opened;
      opened.start();
      onChange();
      return opened;
    };
    const content: Content = { place: placeOf(source), opening: open(), open: undefined, users: 0 };
    this.#contents.set(id, content);
    content.opening.catch(() => this.#contents.delete(id));
    return content;
  }

  #closeDraining(open: OpenManifest): void {
    if (!this.#draining.delete(open)) return;
    open.close();
    this.#contents.delete(open.manifest.content);
    this.#ports.onChange();
  }
}

/** A live manifest's id is not its hash, so another host could publish other hashes under it. */
function placeOf({ manifest, file }: ManifestSource): string {
  return manifest.live ? `${manifest.base} ${new URL(file.url).origin}` : manifest.base;
}

function destroyed(): RivuletError {
  return new RivuletError("destroyed", "Rivulet was destroyed.");
}
