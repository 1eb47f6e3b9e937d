/** Update-ContentIndex: throws the full-text index of a copy away and rebuilds it. */
import { z } from 'zod';
import { declareCommand } from '../../command.ts';
import { storageMethods } from '../../host-methods.ts';
import { copyHost, findStorageGroup } from '../../objects.ts';
import { name, storageGroupIdentity } from '../../schemas.ts';

export const updateContentIndex = declareCommand({
  name: 'Update-ContentIndex',
  synopsis: 'Makes a full-text index again.',
  description:
    'Throws the content index of a copy away and builds it again from the database, in the background. Until it is done searches read the messages themselves. It is never needed in normal service: a damaged index is found and replaced without help.',
  parameters: () =>
    z.strictObject({
      Identity: storageGroupIdentity,
      Server: name('The host of the copy; the active one unless it is given.').optional(),
    }),
  permission: 'Server Administrator',
  change: { asks: false, describe: ({ Identity: identity }) => `Build the content index of ${identity} again` },
  examples: [
    { line: "Update-ContentIndex 'mbx01\\First Storage Group'", what: 'Builds the index of the active copy again.' },
  ],
  handler: async (context, { Identity: identity, Server: server }) => {
    const group = findStorageGroup(await context.register(), identity);
    const host = copyHost(group, server, 'update the content index of');
    await context.askHost(host, storageMethods.rebuildIndex, { storageGroup: group.name });
  },
});
