/** Get-ContentIndexStatus: the progress of each copy's full-text index, which is not part of the copy's own health. */
import { z } from 'zod';
import { gatherFacts, reportOf } from '../../cluster-facts.ts';
import { declareCommand } from '../../command.ts';
import { formatPosition, selectStorageGroups } from '../../objects.ts';
import { storageGroupIdentity } from '../../parameters/schemas.ts';

export const getContentIndexStatus = declareCommand({
  name: 'Get-ContentIndexStatus',
  synopsis: 'Shows the status of the full-text search indexes.',
  description:
    'Shows the content index of every copy, active and passive. Each copy builds its own from its database. While an index is Crawling or Failed, searches read the unindexed messages: they are slower, but still correct. After an upgrade that changes the index, it is Crawling until the new one is complete.',
  parameters: () => z.strictObject({ Identity: storageGroupIdentity.optional() }),
  permission: 'View-Only Administrator',
  columns: [
    { name: 'StorageGroupName', type: 'text', description: 'The storage group.' },
    { name: 'Server', type: 'text', description: 'The host of the copy.' },
    { name: 'ActiveCopy', type: 'boolean', description: 'Whether it is the active copy.' },
    { name: 'ContentIndexState', type: 'text', description: 'Healthy, Crawling, Failed or Disabled.' },
    { name: 'ContentIndexBacklog', type: 'number', description: 'Messages not yet indexed.' },
    {
      name: 'ContentIndexSecondsLeft',
      type: 'number',
      description: 'How long the backlog will take at the rate of the last minute. Empty while that is not known.',
    },
    { name: 'AttachmentBacklog', type: 'number', description: 'Indexed messages whose attachments are not yet read.' },
    { name: 'IndexedPosition', type: 'text', description: 'The last indexed record.' },
    { name: 'DatabasePosition', type: 'text', description: 'The database position at the time of the report.' },
    { name: 'ContentIndexErrorMessage', type: 'text', description: 'Why it is Failed.' },
  ],
  table: [
    'StorageGroupName',
    'Server',
    'ActiveCopy',
    'ContentIndexState',
    'ContentIndexBacklog',
    'ContentIndexSecondsLeft',
    'AttachmentBacklog',
  ],
  examples: [{ line: 'Get-ContentIndexStatus', what: 'Shows the indexes of all copies.' }],
  handler: async (context, { Identity: identity }) => {
    const facts = await gatherFacts(context);
    const groups = selectStorageGroups(facts.document, { identity, server: undefined });
    return groups.flatMap((group) =>
      group.record.copies.map((host) => {
        const index = reportOf(facts, group.name, host)?.upkeep?.contentIndex ?? null;
        return {
          StorageGroupName: group.shownName,
          Server: host,
          ActiveCopy: host === group.record.active,
          ContentIndexState: index?.state ?? null,
          ContentIndexBacklog: index?.backlog ?? null,
          ContentIndexSecondsLeft: index?.secondsLeft ?? null,
          AttachmentBacklog: index === null ? null : (index.attachmentBacklog ?? 0),
          IndexedPosition: index === null ? null : formatPosition(index.indexedLsn),
          DatabasePosition: index === null ? null : formatPosition(index.databaseLsn),
          ContentIndexErrorMessage: index?.failure ?? null,
        };
      }),
    );
  },
});
