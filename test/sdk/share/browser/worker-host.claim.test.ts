import { afterEach, describe, it } from "node:test";
import { fromPlain } from "#sdk/base/errors.ts";
import { MemoryShareSink } from "#sdk/share/browser/memory-sink.ts";
import { claimFolder } from "#sdk/share/browser/opfs-folders.ts";
import { openShareSink } from "#sdk/share/browser/received-share.ts";
import type { ShareWorker } from "#sdk/share/browser/worker-client.ts";
import { ShareWorkerHost } from "#sdk/share/browser/worker-host.ts";
import { equal, failure } from "../../../contracts/share-bytes.ts";

type Step = "disk" | "folder" | "file" | "handle" | "write";

const SHARE = "a".repeat(64);
const navigatorBefore = Object.getOwnPropertyDescriptor(globalThis, "navigator");

/** A browser that fails at one step with this error, or writes fewer bytes. Returns how often the handle was closed. */
function browser(failing: Step, name: string, wrote = 8): { closed: number } {
  const handles = { closed: 0 };
  const passes = (step: Step): void => {
    if (step === failing && name) throw new DOMException("No.", name);
  };
  const handle = {
    write: () => {
      passes("write");
      return wrote;
    },
    close: () => {
      handles.closed++;
    },
  };
  const file = {
    createSyncAccessHandle: async () => {
      passes("handle");
      return handle;
    },
  };
  const folder = {
    getDirectoryHandle: async () => {
      passes("folder");
      return folder;
    },
    getFileHandle: async () => {
      passes("file");
      return file;
    },
  };
  const getDirectory = async () => {
    passes("disk");
    return folder;
  };
  Object.defineProperty(globalThis, "navigator", {
    value: { storage: { getDirectory } },
    configurable: true,
  });
  return handles;
}

/** A worker on the same thread as its page. */
function workerHere(): ShareWorker {
  const call = (ask: "claim", question: { readonly share: string }): Promise<unknown> =>
    new Promise((resolve, reject) => {
      const host = new ShareWorkerHost((message) => {
        if ("answer" in message) resolve(message.answer);
        else if ("code" in message) reject(fromPlain(message));
      });
      void host.receive({ id: 1, ask, question });
    });
  const worker: unknown = { call };
  return worker as ShareWorker;
}

afterEach(() => {
  if (navigatorBefore) Object.defineProperty(globalThis, "navigator", navigatorBefore);
  else Reflect.deleteProperty(globalThis, "navigator");
});

describe("claiming a share's folder", () => {
  for (const step of ["disk", "folder", "file", "handle", "write"] as const)
    it(`reports a full disk when the quota is exceeded at the ${step}, instead of using memory`, async () => {
      browser(step, "QuotaExceededError");
      await failure("storage-full", openShareSink(workerHere(), SHARE));
    });

  it("reports a full disk when fewer bytes are written", async () => {
    const handles = browser("write", "", 3);
    await failure("storage-full", claimFolder(SHARE));
    equal(handles.closed, 1);
  });

  it("releases the share when its first bytes cannot be written", async () => {
    const handles = browser("write", "QuotaExceededError");
    await failure("storage-full", claimFolder(SHARE));
    equal(handles.closed, 1);
  });

  for (const [step, name] of [
    ["disk", "SecurityError"],
    ["handle", "UnknownError"],
  ] as const)
    it(`uses memory when the browser has no disk for the page: ${name} at the ${step}`, async () => {
      browser(step, name);
      equal((await openShareSink(workerHere(), SHARE)) instanceof MemoryShareSink, true);
    });

  for (const step of ["folder", "file", "write"] as const)
    it(`reports a disk that fails at the ${step}`, async () => {
      browser(step, "InvalidStateError");
      await failure("file-unwritable", openShareSink(workerHere(), SHARE));
    });
});
