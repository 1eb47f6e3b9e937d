/** Checks passwords against stored hashes. An unknown user takes as long, because a dummy hash is checked. */
import type { Random } from '../../base/random.ts';
import type { Counts } from '../../base/shared/counts.ts';
import { HashScheduler, type HashTurnLimits } from './hash-scheduler.ts';
import { hashPassword, verifyPassword } from './password-hash.ts';

export class PasswordCheck {
  readonly #turns: HashScheduler;
  readonly #random: Random;
  #dummy: Promise<string> | undefined;

  constructor(limits: HashTurnLimits, random: Random, counts?: Counts) {
    this.#turns = new HashScheduler(limits, counts);
    this.#random = random;
  }

  /** `phc` is undefined for an unknown user. Resolves to undefined if too many checks are waiting. */
  async isRight(password: string, phc: string | undefined, remoteAddress: string): Promise<boolean | undefined> {
    const isRight = await this.#turns.run(remoteAddress, async () =>
      verifyPassword(password, phc ?? (await this.#dummyHash())),
    );
    return isRight && phc !== undefined;
  }

  /** Like `isRight`, in the form that `GuessLimit` needs. */
  async verdict(...check: Parameters<PasswordCheck['isRight']>): Promise<'right' | undefined | 'unavailable'> {
    const isRight = await this.isRight(...check);
    if (isRight === undefined) return 'unavailable';
    return isRight ? 'right' : undefined;
  }

  #dummyHash(): Promise<string> {
    this.#dummy ??= hashPassword(this.#random.bytes(16).toString('hex'), this.#random);
    return this.#dummy;
  }
}
