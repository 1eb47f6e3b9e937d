/**
 * What the machine itself lets a thread wait. This one does nothing but sleep, so it is late only when it gets no
 * processor: others have them, or the hypervisor has stopped them. A turn that meets such a moment is as much longer.
 */
import { isMainThread, Worker, workerData } from 'node:worker_threads';

/** A wait that begins in the middle of a sleep is told shorter, by up to this much. */
const SLEEP_MS = 4;

export class Sleeper {
  readonly #latestMs = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
  readonly #worker = new Worker(new URL(import.meta.url), { workerData: { latestMs: this.#latestMs } });

  /** By how much it has woken too late, at most. */
  get latestMs(): number {
    return Atomics.load(this.#latestMs, 0);
  }

  async stop(): Promise<void> {
    await this.#worker.terminate();
  }
}

function sleepForEver(latestMs: Int32Array): never {
  const nobodyWakes = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
  for (;;) {
    const startMs = performance.now();
    Atomics.wait(nobodyWakes, 0, 0, SLEEP_MS);
    const lateMs = Math.round(performance.now() - startMs - SLEEP_MS);
    if (lateMs > Atomics.load(latestMs, 0)) Atomics.store(latestMs, 0, lateMs);
  }
}

if (!isMainThread) sleepForEver((workerData as { latestMs: Int32Array }).latestMs);
