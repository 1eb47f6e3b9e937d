/** Prints a line on standard error for every 10 % of a long command, with the rate and the time left. */
import { ByteProgress } from '../../base/byte-progress.ts';
import { MIB } from '../../base/units.ts';
import { machineClock } from '../../platform/process/machine.ts';
import type { OnBytesProcessed } from '../../store/maintenance/finding.ts';

/** Smaller jobs finish too quickly for progress lines to be useful. */
const QUIET_BYTES = 8 * MIB;

export class Progress {
  readonly #startedMs = machineClock.monotonicMs();
  readonly #write: (text: string) => void;

  constructor(write: (text: string) => void) {
    this.#write = write;
  }

  get elapsedSeconds(): number {
    return (machineClock.monotonicMs() - this.#startedMs) / 1000;
  }

  say(line: string): void {
    this.#write(`${line}\n`);
  }

  /** For a step that works through about `totalBytes`. */
  step(name: string, totalBytes: number): OnBytesProcessed {
    if (totalBytes < QUIET_BYTES) return () => undefined;
    const progress = new ByteProgress(machineClock, totalBytes, (line) => this.say(`${name}: ${line}`));
    return (bytes) => progress.add(bytes);
  }
}
