/** Get-FailoverHistory: the last takeovers as the register has them, so it needs no copy that serves. */
import { z } from 'zod';
import { declareCommand } from '../../command.ts';
import { isoTime, selectStorageGroups } from '../../objects.ts';
import { storageGroupIdentity } from '../../schemas.ts';
import { takeOverStories } from '../past-takeovers.ts';

export const getFailoverHistory = declareCommand({
  name: 'Get-FailoverHistory',
  synopsis: 'Shows the last takeovers: what was noticed, decided and lost, and how long nobody was served.',
  description:
    'Shows the last twelve times that another copy has taken a storage group over, the newest first: after a failure, by a move, or by an administrator. An owner that was started again where it was is not among them. Time is by the clock of the host that took over. UnservedSeconds counts from the last sign of the copy before until the new one serves; mail programs need a moment more.',
  parameters: () => z.strictObject({ Identity: storageGroupIdentity.optional() }),
  permission: 'View-Only Administrator',
  columns: [
    { name: 'Time', type: 'time', description: 'When it was decided.' },
    { name: 'Identity', type: 'text', description: 'server\\name' },
    { name: 'From', type: 'text', description: 'The copy that had it; empty when nobody knows.' },
    { name: 'To', type: 'text', description: 'The copy that took it over.' },
    { name: 'UnservedSeconds', type: 'number', description: 'Empty when the new copy has not said that it serves.' },
    { name: 'Noticed', type: 'text', description: 'Why it was taken over.' },
    { name: 'Decided', type: 'text', description: 'Why this copy was allowed to.' },
    { name: 'Lost', type: 'text', description: 'Get-LossReport has the figures.' },
    { name: 'Epoch', type: 'number', description: 'The epoch that began with it.' },
  ],
  table: ['Time', 'Identity', 'From', 'To', 'UnservedSeconds', 'Noticed'],
  examples: [
    { line: 'Get-FailoverHistory', what: 'Shows the last takeovers.' },
    { line: 'Get-FailoverHistory -Format List', what: 'Shows the whole story of each.' },
  ],
  handler: async (context, { Identity: identity }) => {
    const document = await context.register();
    const identities = new Map(
      selectStorageGroups(document, { identity, server: undefined }).map((group) => [group.name, group.identity]),
    );
    return takeOverStories(document).flatMap((story) => {
      const wanted = identities.get(story.storageGroup) ?? (identity === undefined ? story.storageGroup : undefined);
      if (wanted === undefined) return [];
      return [
        {
          Time: isoTime(story.atMs),
          Identity: wanted,
          From: story.from,
          To: story.to,
          UnservedSeconds: story.unservedMs === null ? null : Math.round(story.unservedMs / 100) / 10,
          Noticed: story.noticed,
          Decided: story.decided,
          Lost: story.lost,
          Epoch: story.epoch,
        },
      ];
    });
  },
});
