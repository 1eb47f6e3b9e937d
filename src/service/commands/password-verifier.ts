/**
 * Verifies an administrator's current password before it is changed. An attacker with an open session must not be able
 * to guess it: only one check runs at a time, and each failure delays the response further.
 */
import { type Clock, sleep } from '../../base/clock.ts';
import { temporaryProblem } from '../../base/problem.ts';
import type { Random } from '../../base/random.ts';
import { FailureDelays } from '../../directory/login/failure-delays.ts';
import { PasswordCheck } from '../../directory/login/password-check.ts';

const turns = { maxConcurrentHashes: 1, maxFirstHashes: 1, maxWaitingHashes: 8, maxWaitingPerAddress: 1 };

export class PasswordVerifier {
  readonly #clock: Clock;
  readonly #delays: FailureDelays;
  readonly #check: PasswordCheck;

  constructor({ clock, random }: { readonly clock: Clock; readonly random: Random }) {
    this.#clock = clock;
    this.#delays = new FailureDelays(clock);
    this.#check = new PasswordCheck(turns, random);
  }

  /** Problem('Busy') */
  async isRight(password: string, { name, phc }: { readonly name: string; readonly phc: string }): Promise<boolean> {
    const isRight = await this.#check.isRight(password, phc, name);
    if (isRight === undefined)
      throw temporaryProblem('Busy', 'Cannot set the password: another attempt is in progress. Try again.');
    if (!isRight) await sleep(this.#clock, this.#delays.failed(name));
    return isRight;
  }
}
