/** Finds the messages, events and contacts of a backup that Search-Mailbox has deleted since. */
import { decodeEnvelope } from '../../mail/message/structure/structure-codec.ts';
import { type Extractor, matchesIn, mayHaveAttachedFiles } from '../../mail/search/attachment-text.ts';
import { type ClauseReader, CriteriaTest, meetsAll } from '../../mail/search/criteria.ts';
import { searchInBytes } from '../../mail/search/search-in-bytes.ts';
import type { Purge } from '../../store/discovery/purge-rows.ts';
import type { StoredMessages } from '../../store/messages/stored-messages.ts';

export type IsPurged = (bodyId: number, internalDateMs: number, isMail: boolean) => Promise<boolean>;

export function purgedBy(purges: readonly Purge[], stored: StoredMessages, extract: Extractor): IsPurged {
  const tests = purges.map(({ purgedMs, criteria }) => ({ purgedMs, test: new CriteriaTest(criteria) }));
  return async (bodyId, internalDateMs, isMail) => {
    const covering = tests.filter(
      ({ purgedMs, test }) => internalDateMs <= purgedMs && test.isInScope(internalDateMs, isMail),
    );
    if (covering.length === 0) return false;
    const contents = stored.contents(bodyId);
    const envelope = decodeEnvelope(contents.keptStructure().bytes);
    let attachments: ReturnType<Extractor> | undefined;
    const reader: ClauseReader = {
      inMessage: (keys) => searchInBytes(stored.body(bodyId), { keys, internalDateMs }),
      inAttachments: async (texts) => {
        if (!mayHaveAttachedFiles(contents.structure().root)) return [];
        attachments ??= extract(stored.pieces(bodyId));
        return matchesIn(await attachments, texts).found;
      },
    };
    for (const { test } of covering) {
      const clauses = test.openClauses(envelope, contents.source.sender ?? '');
      if (clauses !== undefined && (await meetsAll(clauses, reader))) return true;
    }
    return false;
  };
}
