/**
 * Verifies an administrator's current password before it is changed. An attacker with an open session must not be able
 * to guess it: the attempts are limited like logins, and each failure delays the response further.
 */
import { type Clock, sleep } from '../../base/clock.ts';
import { temporaryProblem } from '../../base/problem.ts';
import type { Random } from '../../base/random.ts';
import { FailureDelays } from '../../directory/login/failure-delays.ts';
import { GuessLimit } from '../../directory/login/guess-limit.ts';
import { PasswordCheck } from '../../directory/login/password-check.ts';

const turns = { maxConcurrentHashes: 1, maxFirstHashes: 1, maxWaitingHashes: 8, maxWaitingPerAddress: 1 };

export class PasswordVerifier {
  readonly #clock: Clock;
  readonly #delays: FailureDelays;
  readonly #guesses: GuessLimit;
  readonly #check: PasswordCheck;

  constructor({ clock, random }: { readonly clock: Clock; readonly random: Random }) {
    this.#clock = clock;
    this.#delays = new FailureDelays(clock);
    this.#guesses = new GuessLimit({ clock, random });
    this.#check = new PasswordCheck(turns, random);
  }

  /** Problem('Busy') */
  async isRight(password: string, { name, phc }: { readonly name: string; readonly phc: string }): Promise<boolean> {
    const attempt = { account: name, remoteAddress: name, password };
    const verdict = await this.#guesses.attempt(attempt, () => this.#check.verdict(password, phc, name));
    if (verdict === 'unavailable')
      throw temporaryProblem('Busy', 'Cannot set the password: another attempt is in progress. Try again.');
    if (verdict === 'limited')
      throw temporaryProblem('Busy', 'Cannot set the password: too many attempts were wrong. Try again in 15 minutes.');
    if (verdict === undefined) await sleep(this.#clock, this.#delays.failed(name));
    return verdict === 'right';
  }
}
