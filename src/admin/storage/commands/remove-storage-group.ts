/** Remove-StorageGroup: removes an empty storage group from the register, then from the hosts. Its files remain. */

import { z } from 'zod';
import type { Method } from '../../../base/wire/method.ts';
import {
  removeStorageGroup as removeFrom,
  setMounted,
} from '../../../cluster/register/configuration/configuration-changes.ts';
import { compose } from '../../../cluster/register/failover/changes.ts';
import type { RegisterDocument } from '../../../cluster/register/register-document.ts';
import { recipientMethods } from '../../../copy-api/recipients/recipient-methods.ts';
import { spreadDescription } from '../../cluster-nodes.ts';
import { declareCommand } from '../../command.ts';
import type { AdminContext } from '../../context.ts';
import { findStorageGroup, type StorageGroup, sameName, storageGroupsOf } from '../../objects.ts';
import { homeOutside } from '../../organisation.ts';
import { force, storageGroupIdentity } from '../../parameters/schemas.ts';
import { firstMailboxes } from '../../recipients/mailbox-lists.ts';
import { moveSourcesIn, unfinishedMovesTo } from '../../recipients/removal/removed-mailboxes.ts';
import { refused } from '../storage-group-list.ts';

export const removeStorageGroup = declareCommand({
  name: 'Remove-StorageGroup',
  synopsis: 'Removes a storage group that has no mailboxes.',
  description:
    'Removes a storage group from the cluster. It must have no mailboxes or distribution groups, must be mounted so that this can be checked, and must not be the last one. Its removed mailboxes can no longer be restored. A host that is down applies the change when it returns. Its files remain in copies/ on each host; delete them manually.',
  parameters: () => z.strictObject({ Identity: storageGroupIdentity, Force: force }),
  permission: 'Server Administrator',
  change: { asks: true, describe: ({ Identity: identity }) => `Remove storage group ${identity}; its files stay` },
  examples: [
    { line: "Remove-StorageGroup 'Second Storage Group'", what: 'Removes a storage group that is no longer needed.' },
  ],
  handler: async (context, { Identity: identity }) => {
    const document = await context.register();
    const leftOver = await leftOverOf(context, document, identity);
    if (leftOver === undefined) {
      const group = findStorageGroup(document, identity);
      if (storageGroupsOf(document).length === 1) throw refused(group.identity, 'remove', 'it is the last one');
      await mustBeEmpty(context, group);
      await homeOutside(context, group.name);
      await context.changeRegister((current) =>
        compose(current, [(each) => setMounted(each, group.name, false), (each) => removeFrom(each, group.name)]),
      );
      context.reportProgress(`${group.identity} is removed; its files are kept`);
      if (storageGroupsOf(document).every(({ name: other, server }) => other === group.name || server !== group.server))
        context.reportProgress(`${group.server} serves nothing now; Remove-ClusteredMailboxServer removes it`);
    }
    await spreadDescription(context);
  },
});

/**
 * Finds a storage group that some hosts still list although the register no longer has it, because an earlier command
 * was interrupted, perhaps on another host.
 */
async function leftOverOf(
  context: AdminContext,
  document: RegisterDocument,
  identity: string,
): Promise<string | undefined> {
  const there = storageGroupsOf(document).map((group) => group.name);
  const reports = await context.hostReports();
  const listed = [
    ...context.configuration.storageGroups,
    ...reports.flatMap(({ storageGroups = [] }) => storageGroups),
  ];
  const left = listed.filter((name) => !there.includes(name));
  return sameName(left, identity.split('\\').at(-1) ?? identity);
}

/** Problem('StorageGroupRefused' | 'NotActive') */
async function mustBeEmpty(context: AdminContext, group: StorageGroup): Promise<void> {
  const countOf = async (method: Method<void, readonly unknown[]>): Promise<number> =>
    (await context.askActiveCopy(group.name, method, undefined)).length;
  const { total: mailboxes } = await firstMailboxes(context, group, { limit: 1 });
  const groups = await countOf(recipientMethods.groups);
  const removed = await countOf(recipientMethods.removedMailboxes);
  const what = `${mailboxes} mailboxes and ${groups} distribution groups`;
  if (mailboxes + groups > 0) throw refused(group.identity, 'remove', `it has ${what}. Remove them first`);
  await refuseUnfinishedMoves(context, group);
  if (removed > 0)
    context.reportProgress(`${removed} removed mailboxes are deleted with it: Connect-Mailbox cannot restore them`);
}

/** A mailbox between two storage groups is listed in neither, and needs both. */
async function refuseUnfinishedMoves(context: AdminContext, group: StorageGroup): Promise<void> {
  const names = new Set((await moveSourcesIn(context, [group])).map(({ mailbox }) => mailbox.leftFor));
  const targets = storageGroupsOf(await context.register()).filter(({ name }) => names.has(name));
  for (const target of [group, ...targets]) {
    const moves = await unfinishedMovesTo(context, target);
    const { address } = moves.find((each) => target === group || each.group.name === group.name)?.mailbox ?? {};
    if (address === undefined) continue;
    const next = `Run Move-Mailbox ${address} -TargetDatabase '${target.name}' first`;
    throw refused(group.identity, 'remove', `the move of ${address} is unfinished. ${next}`);
  }
}
