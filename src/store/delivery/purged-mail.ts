/**
 * Decides whether a delivery is mail that Search-Mailbox has deleted while a hub still had it. Such mail was accepted
 * before the purge, and meets its criteria (discovery/purge-rows.ts).
 */

import { type Pieces, piecesOf } from '../../base/pieces.ts';
import { isProblem } from '../../base/problem.ts';
import { decodeEnvelope, decodeStructure } from '../../mail/message/structure/structure-codec.ts';
import {
  type AttachmentText,
  type Extractor,
  matchesIn,
  mayHaveAttachedFiles,
} from '../../mail/search/attachment-text.ts';
import { type Clause, type ClauseReader, type Criteria, CriteriaTest, meetsAll } from '../../mail/search/criteria.ts';
import { type ContentQuery, searchInBytes } from '../../mail/search/search-in-bytes.ts';
import type { Delivery } from '../../mail/transit/delivery.ts';
import { MAX_PURGE_AHEAD_MS } from '../limits.ts';
import type { Mailbox } from '../mail-types.ts';
import type { PlanContext } from '../plan-context.ts';

/** Like searchInBytes, but off the serving thread. */
export type TextSearch = (query: ContentQuery & { readonly message: Pieces }) => Promise<readonly boolean[]>;

export interface PurgeReaders {
  /** Searches the message for the text of a purge. Without it, that is done on the serving thread. */
  readonly searchText?: TextSearch | undefined;
  /** Without it, no attachment has that text. */
  readonly extract?: Extractor | undefined;
}

const searchInPlace: TextSearch = async ({ message, ...query }) =>
  searchInBytes(await message.read(0, message.sizeBytes), query);

type Message = Pick<Delivery, 'bytes' | 'structure' | 'acceptedMs' | 'sender'> & {
  readonly remote?: Pieces | undefined;
};

export class PurgedMail {
  readonly #delivery: Message;
  readonly #readers: PurgeReaders;
  /** By criteria: whether the message matches, or the clauses that its bytes must still be searched for. */
  readonly #verdicts = new Map<string, boolean | readonly Clause[]>();
  #attachments: Promise<AttachmentText> | undefined;

  constructor(delivery: Message, readers: PurgeReaders = {}) {
    this.#delivery = delivery;
    this.#readers = readers;
  }

  /** The delivery must be planned again after `resolve`. */
  get isPending(): boolean {
    return this.#verdicts.size > 0 && this.#verdicts.values().some(Array.isArray);
  }

  async resolve(): Promise<void> {
    for (const [name, clauses] of this.#verdicts) {
      if (typeof clauses === 'boolean') continue;
      const isPurged = await meetsAll(clauses, this.#reader()).catch((error: unknown) => {
        // Search-Mailbox does not delete a message that it cannot read either.
        if (isProblem(error, 'SearchFailed')) return false;
        throw error;
      });
      this.#verdicts.set(name, isPurged);
    }
  }

  #reader(): ClauseReader {
    const { bytes, remote, structure, acceptedMs: internalDateMs } = this.#delivery;
    const { searchText = searchInPlace, extract } = this.#readers;
    const message = remote ?? piecesOf(bytes);
    return {
      inMessage: (keys) => searchText({ keys, internalDateMs, message }),
      inAttachments: async (texts) => {
        if (extract === undefined || !mayHaveAttachedFiles(decodeStructure(structure).root)) return [];
        this.#attachments ??= extract(message);
        return matchesIn(await this.#attachments, texts).found;
      },
    };
  }

  isPurgedIn({ queries, wallMs }: PlanContext, mailbox: Mailbox): boolean {
    return this.isPurgedBy(queries.purges.covering(mailbox, this.#delivery.acceptedMs), wallMs);
  }

  /** A purge that a wrong clock has dated in the future would cover all new mail from its sender. */
  isPurgedBy(purges: readonly { readonly purgedMs: number; readonly criteria: Criteria }[], wallMs: number): boolean {
    const covers = (purgedMs: number) =>
      purgedMs >= this.#delivery.acceptedMs && purgedMs <= wallMs + MAX_PURGE_AHEAD_MS;
    return purges.some(({ purgedMs, criteria }) => covers(purgedMs) && this.#verdict(criteria) === true);
  }

  #verdict(criteria: Criteria): boolean | readonly Clause[] {
    const name = JSON.stringify(criteria);
    const verdict = this.#verdicts.get(name) ?? this.#test(new CriteriaTest(criteria));
    this.#verdicts.set(name, verdict);
    return verdict;
  }

  #test(test: CriteriaTest): boolean | readonly Clause[] {
    const { acceptedMs, structure, sender } = this.#delivery;
    const open = test.isInScope(acceptedMs, true) ? test.openClauses(decodeEnvelope(structure), sender) : undefined;
    return open !== undefined && (open.length === 0 || open);
  }
}
