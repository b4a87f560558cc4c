import type { Page } from "puppeteer-core";

/** What a page's main thread did while it was watched. */
export interface ThreadLoad {
  /** Tasks of 50 ms or more (the Long Tasks API, https://w3c.github.io/longtasks/). */
  readonly longTasks: number;
  /** The thread's CPU time ÷ wall time. */
  readonly share: number;
  /** The thread's CPU time, ms. */
  readonly threadMs: number;
  /** Frames that an animation dropped ÷ those that it should have shown; undefined without one. */
  readonly droppedShare: number | undefined;
}

/** Watches a page until the returned function is called. `animates`: a square moves meanwhile, drawn by a script. */
export async function watchThread(page: Page, animates: boolean): Promise<() => Promise<ThreadLoad>> {
  const session = await page.createCDPSession();
  await session.send("Performance.enable");
  const clocks = async () => {
    const { metrics } = await session.send("Performance.getMetrics");
    const ms = (wanted: string) => 1000 * (metrics.find(({ name }) => name === wanted)?.value ?? Number.NaN);
    return { threadMs: ms("ThreadTime"), nowMs: ms("Timestamp") };
  };
  const watched = await page.evaluateHandle(watch, animates);
  const before = await clocks();
  return async () => {
    const after = await clocks();
    const { longTasks, droppedShare } = await watched.evaluate((end) => end());
    await session.detach();
    const threadMs = after.threadMs - before.threadMs;
    return { longTasks, threadMs, share: threadMs / (after.nowMs - before.nowMs), droppedShare };
  };
}

/** Runs in the page. */
function watch(animates: boolean): () => Promise<Pick<ThreadLoad, "longTasks" | "droppedShare">> {
  const frameMs = 1000 / 60;
  let longTasks = 0;
  const observer = new PerformanceObserver((list) => {
    longTasks += list.getEntries().length;
  });
  observer.observe({ type: "longtask" });
  const times: number[] = [];
  let frame = 0;
  if (animates) {
    const square = document.body.appendChild(document.createElement("div"));
    square.style.cssText = "width: 40px; height: 40px; background: teal; will-change: transform";
    const draw = (time: number) => {
      times.push(time);
      square.style.transform = `translateX(${(time / 4) % 400}px)`;
      frame = requestAnimationFrame(draw);
    };
    frame = requestAnimationFrame(draw);
  }
  return async () => {
    cancelAnimationFrame(frame);
    // A task is reported a little after it has ended.
    await new Promise((resolve) => setTimeout(resolve, 100));
    observer.disconnect();
    const due = Math.round(((times.at(-1) ?? 0) - (times[0] ?? 0)) / frameMs) + 1;
    return { longTasks, droppedShare: animates ? Math.max(0, 1 - times.length / due) : undefined };
  };
}
