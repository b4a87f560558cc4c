import type { Engine } from "#sdk/engine/engine.ts";
import type { Effect, Input } from "#sdk/engine/io.ts";

/** Counts the engines' steps and, when it is told to run, how long they take; what the simulator itself does is not in it. */
export class Stopwatch {
  steps = 0;
  /** Wall time within steps, ms. */
  stepMs = 0;
  running = false;

  step(engine: Engine, input: Input, now: number): Effect[] {
    this.steps++;
    if (!this.running) return engine.step(input, now);
    const startedAt = performance.now();
    const effects = engine.step(input, now);
    this.stepMs += performance.now() - startedAt;
    return effects;
  }

  get stepsPerSecond(): number {
    return this.stepMs === 0 ? 0 : (1000 * this.steps) / this.stepMs;
  }
}
