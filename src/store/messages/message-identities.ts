/**
 * The id and the thread of each message (mail/message/identity.ts), stored in a table so that listing them reads no
 * mail. A background job fills the table in batches, for old and new mail alike, so no delivery waits for it. Each
 * batch is one record, so copies stay equal and an interrupted batch does no harm.
 *
 * Readers do not wait either: an identity that is not stored yet is computed on request, with the same result.
 */
import type { BackgroundJob } from '../../base/async/background-runner.ts';
import type { Pacer } from '../../base/async/turns.ts';
import { isProblem } from '../../base/problem.ts';
import { identityOf, type MessageIdentity } from '../../mail/message/identity.ts';
import { bodyNotFound } from '../bodies/contents.ts';
import type { Packs } from '../bodies/packs.ts';
import type { ChangePort } from '../change-port.ts';
import { IDENTITY_BATCH } from '../limits.ts';
import type { IdentifiedBody } from './message-facts.ts';

export class MessageIdentities implements BackgroundJob {
  readonly name = 'message identities';
  readonly priority = () => 'low' as const;
  readonly #port: ChangePort;
  readonly #packs: Pick<Packs, 'readBodyUnchecked'>;

  constructor(port: ChangePort, packs: Pick<Packs, 'readBodyUnchecked'>) {
    this.#port = port;
    this.#packs = packs;
  }

  /** Problem('BodyNotFound' | 'BodyDamaged') */
  of(bodyId: number): MessageIdentity {
    return this.#port.state().queries.messageIdentities.of(bodyId) ?? this.#workOut(bodyId);
  }

  /** It is due when there are enough bodies for a batch. */
  dueMs(): number {
    const { nextBodyId, identifiedBodyId } = this.#port.state().tally;
    return nextBodyId - identifiedBodyId > IDENTITY_BATCH.bodies ? 0 : Infinity;
  }

  /** Records one batch. Throws the journal's Problems. */
  async run(pacer: Pacer): Promise<void> {
    const port = this.#port;
    const { bodyIds, throughBodyId } = await port.change(({ queries }) =>
      queries.messageIdentities.waiting(IDENTITY_BATCH.bodies),
    );
    const bodies: IdentifiedBody[] = [];
    for (let from = 0; from < bodyIds.length; from += IDENTITY_BATCH.bodiesPerStep) {
      const some = bodyIds.slice(from, from + IDENTITY_BATCH.bodiesPerStep);
      bodies.push(...(await port.change(() => some.flatMap((bodyId) => this.#identified(bodyId) ?? []))));
      await pacer.step();
    }
    await port.change(() => port.record([{ type: 'MessagesIdentified', throughBodyId, bodies }]));
  }

  /** Undefined for a body that no longer exists, or is damaged. */
  #identified(bodyId: number): IdentifiedBody | undefined {
    try {
      return { bodyId, ...this.#workOut(bodyId) };
    } catch (error) {
      if (isProblem(error, 'BodyNotFound') || isProblem(error, 'BodyDamaged')) return undefined;
      throw error;
    }
  }

  /** Verifying the message would mean reading all of it. No byte reaches a client, and damage only changes the id. */
  #workOut(bodyId: number): MessageIdentity {
    const contents = this.#port.state().queries.contents(bodyId) ?? bodyNotFound(bodyId);
    return identityOf(contents.uncheckedHeader(this.#packs), contents.sizeBytes, contents.checksum);
  }
}
