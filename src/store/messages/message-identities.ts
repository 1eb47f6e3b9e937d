/**
 * The id and the thread of each message (mail/message/identity.ts), stored in a table so that listing them reads no
 * mail. A background task fills the table in batches, for old and new mail alike, so no delivery waits for it. Each
 * batch is one record, so copies stay equal and an interrupted batch does no harm.
 *
 * Readers do not wait either: an identity that is not stored yet is computed on request, with the same result.
 */
import { isProblem } from '../../base/problem.ts';
import { identityOf, type MessageIdentity } from '../../mail/message/identity.ts';
import { bodyNotFound } from '../bodies/contents.ts';
import type { Packs } from '../bodies/packs.ts';
import type { ChangePort } from '../change-port.ts';
import type { Tally } from '../database/database.ts';
import { IDENTITY_TURN } from '../limits.ts';
import type { IdentifiedBody } from './message-facts.ts';

export class MessageIdentities {
  readonly #port: ChangePort;
  readonly #packs: Pick<Packs, 'readBodyUnchecked'>;
  #isCatchingUp = false;
  /** The counters at the last call of `catchUp`. */
  #seen: Pick<Tally, 'nextBodyId' | 'pack' | 'packEnd'> | undefined;
  /** The next body id at the last call; 0 if that call found a burst. */
  #dueBodyId = 0;

  constructor(port: ChangePort, packs: Pick<Packs, 'readBodyUnchecked'>) {
    this.#port = port;
    this.#packs = packs;
  }

  /** Problem('BodyNotFound' | 'BodyDamaged') */
  of(bodyId: number): MessageIdentity {
    return this.#port.state().queries.messageIdentities.of(bodyId) ?? this.#workOut(bodyId);
  }

  /**
   * Call it every second. It records batches while there are enough bodies for one; a concurrent call starts none. A
   * burst suspends them, also for older mail, since they would slow it down. Throws the journal's Problems.
   */
  async catchUp(): Promise<void> {
    const { nextBodyId, pack, packEnd } = this.#port.state().tally;
    const seen = this.#seen ?? { nextBodyId, pack, packEnd };
    const newBytes = pack === seen.pack ? packEnd - seen.packEnd : Number.POSITIVE_INFINITY;
    const isCalm = nextBodyId - seen.nextBodyId <= IDENTITY_TURN.calmBodies && newBytes <= IDENTITY_TURN.calmBytes;
    this.#dueBodyId = isCalm ? nextBodyId : 0;
    this.#seen = { nextBodyId, pack, packEnd };
    if (this.#isCatchingUp) return;
    this.#isCatchingUp = true;
    try {
      while (this.#isTurnDue()) await this.#takeTurn();
    } finally {
      this.#isCatchingUp = false;
    }
  }

  #isTurnDue(): boolean {
    return this.#dueBodyId - this.#port.state().tally.identifiedBodyId > IDENTITY_TURN.bodies;
  }

  async #takeTurn(): Promise<void> {
    const port = this.#port;
    const { bodyIds, throughBodyId } = await port.change(({ queries }) =>
      queries.messageIdentities.waiting(IDENTITY_TURN.bodies),
    );
    const bodies: IdentifiedBody[] = [];
    for (let from = 0; from < bodyIds.length; from += IDENTITY_TURN.readAtOnce) {
      await port.yieldTurn();
      const some = bodyIds.slice(from, from + IDENTITY_TURN.readAtOnce);
      bodies.push(...(await port.change(() => some.flatMap((bodyId) => this.#identified(bodyId) ?? []))));
    }
    await port.yieldTurn();
    await port.committed(await port.change(() => port.record([{ type: 'MessagesIdentified', throughBodyId, bodies }])));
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
