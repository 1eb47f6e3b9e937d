/**
 * The id and the thread of each message (mail/message/identity.ts). They are noted in a table, so that a list of them
 * reads no mail. That is done in turns behind everything else, for the mail that a migration finds as for new mail:
 * no delivery waits for it. Each turn is one record, so copies stay equal, and a turn that is broken off is no loss.
 *
 * Nobody waits for a turn either: what is not noted yet is worked out when it is asked for, and is the same.
 */
import { neededLevel } from '../../base/format-levels.ts';
import { isProblem } from '../../base/problem.ts';
import { identityOf, type MessageIdentity } from '../../mail/message/identity.ts';
import { bodyNotFound } from '../bodies/contents.ts';
import type { Packs } from '../bodies/packs.ts';
import type { ChangePort } from '../database/change-port.ts';
import type { Tally } from '../database/database.ts';
import { IDENTITY_TURN } from '../limits.ts';
import type { IdentifiedBody } from './message-facts.ts';

export class MessageIdentities {
  readonly #port: ChangePort;
  readonly #packs: Pick<Packs, 'readBodyUnchecked'>;
  #isCatchingUp = false;
  /** At the last call. */
  #seen: Pick<Tally, 'nextBodyId' | 'pack' | 'packEnd'> | undefined;
  /** The next body id at the last call before which little mail had come. */
  #dueBodyId = 0;

  constructor(port: ChangePort, packs: Pick<Packs, 'readBodyUnchecked'>) {
    this.#port = port;
    this.#packs = packs;
  }

  /** Below their format level, a copy that takes over may know nothing of them. */
  get isOffered(): boolean {
    return this.#port.state().formatLevel >= neededLevel.messageIdentities;
  }

  /** Problem('BodyNotFound' | 'BodyDamaged') */
  of(bodyId: number): MessageIdentity {
    return this.#port.state().queries.messageIdentities.of(bodyId) ?? this.#workOut(bodyId);
  }

  /**
   * To be called every second. Takes turns as long as there are enough bodies for one; a call meanwhile begins none.
   * Mail that pours in waits until that is over: it is not in the system's cache. Problems of the journal.
   */
  async catchUp(): Promise<void> {
    const { nextBodyId, pack, packEnd } = this.#port.state().tally;
    const seen = this.#seen ?? { nextBodyId, pack, packEnd };
    const newBytes = pack === seen.pack ? packEnd - seen.packEnd : Number.POSITIVE_INFINITY;
    const isCalm = nextBodyId - seen.nextBodyId <= IDENTITY_TURN.calmBodies && newBytes <= IDENTITY_TURN.calmBytes;
    if (isCalm) this.#dueBodyId = nextBodyId;
    this.#seen = { nextBodyId, pack, packEnd };
    if (this.#isCatchingUp || !this.isOffered) return;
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

  /** Undefined for one that is gone, or that has to be mended first. */
  #identified(bodyId: number): IdentifiedBody | undefined {
    try {
      return { bodyId, ...this.#workOut(bodyId) };
    } catch (error) {
      if (isProblem(error, 'BodyNotFound') || isProblem(error, 'BodyDamaged')) return undefined;
      throw error;
    }
  }

  /** To check a message would mean to read all of it. No byte of it is given out, and damage only makes another id. */
  #workOut(bodyId: number): MessageIdentity {
    const contents = this.#port.state().queries.contents(bodyId) ?? bodyNotFound(bodyId);
    return identityOf(contents.uncheckedHeader(this.#packs), contents.sizeBytes, contents.checksum);
  }
}
