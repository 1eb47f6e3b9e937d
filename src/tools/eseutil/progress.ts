/** How far a long command is: a line for every tenth of the way, with the rate and the time left, on standard error. */

import { ByteProgress } from '../../base/byte-progress.ts';
import { MIB } from '../../base/units.ts';
import { machineClock } from '../../platform/process/machine.ts';
import type { OnBytesProcessed } from '../../store/maintenance/finding.ts';

/** Less work than this is done before anybody has read a line. */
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
