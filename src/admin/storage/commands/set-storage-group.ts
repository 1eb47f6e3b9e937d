/** Set-StorageGroup: changes a storage group's name, replication mode, logging and number of copies. */

import { z } from 'zod';
import { Problem, temporaryProblem } from '../../../base/problem.ts';
import { setCopyCount } from '../../../cluster/placement/wanted-copies.ts';
import {
  renameStorageGroup,
  setAttachment,
  setAutomaticSeeding,
  setCircularLogging,
  setFenceCommand,
  setMode,
} from '../../../cluster/register/configuration/configuration-changes.ts';
import { compose } from '../../../cluster/register/failover/changes.ts';
import { member, traitsOf } from '../../../cluster/register/register-document.ts';
import { gatherFacts } from '../../cluster-facts.ts';
import { declareCommand } from '../../command.ts';
import type { AdminContext } from '../../context.ts';
import { findStorageGroup, isCalled, type StorageGroup, storageGroupsOf } from '../../objects.ts';
import {
  attachCommand,
  detachCommand,
  fenceCommand,
  fenceOf,
  force,
  storageGroupIdentity,
} from '../../parameters/schemas.ts';
import { nothingGiven } from '../../parameters/setting-parameters.ts';
import { mustAllowCopies } from '../../placement/place-copies.ts';
import { mustNotNeedLog } from '../../protection/witness-log-guards.ts';
import { untilServed } from '../../until-applied.ts';
import { refused } from '../storage-group-list.ts';
import { mustKeepLocks } from '../storage-locks.ts';
import { copyCount, newStorageGroupName } from '../storage-parameters.ts';

export const setStorageGroup = declareCommand({
  name: 'Set-StorageGroup',
  synopsis: 'Sets the name, replication mode, logging and number of copies of a storage group.',
  description:
    'Sets when a change counts as committed: sync (on every in-sync copy), sync-strict (as sync, and always on a second machine too: in a copy or in the witness log) or async (on the active copy). A mode change starts a new epoch, which briefly disconnects clients. Switching to async reduces the in-sync set to the active copy. Circular logging can be turned on or off at any time, and reaches the copies within two seconds; without it, log files are kept until they are backed up, so watch the disk space. A copy that was offline for longer than its log files are retained is reseeded automatically when it returns; with automatic seeding off, it waits for Update-StorageGroupCopy.',
  parameters: () =>
    z.strictObject({
      Identity: storageGroupIdentity,
      Name: newStorageGroupName(
        'A new name. The original stays valid, and is used in folders, logs and metrics.',
      ).optional(),
      ReplicationMode: z
        .enum(['sync', 'sync-strict', 'async'])
        .describe('When a change counts as committed.')
        .optional(),
      CircularLoggingEnabled: z.boolean().describe('Whether log files are deleted once no copy needs them.').optional(),
      AutomaticSeedingEnabled: z
        .boolean()
        .describe('Whether a copy that was offline too long is reseeded automatically.')
        .optional(),
      Copies: copyCount(
        'The number of copies, including the active one. The cluster adds the missing ones in the background; the present number cancels those that have no node yet, and 1 also ends a witness log that an eviction has kept.',
      ),
      FenceCommand: fenceCommand.optional(),
      AttachCommand: attachCommand.optional(),
      DetachCommand: detachCommand.optional(),
      Force: force,
    }),
  permission: 'Server Administrator',
  change: {
    asks: true,
    describe: (parameters) => {
      const { Identity: identity, ReplicationMode: mode } = parameters;
      const { CircularLoggingEnabled: circular, AutomaticSeedingEnabled: seeding, FenceCommand: fence } = parameters;
      const parts = [
        ...(parameters.Name === undefined ? [] : [`name ${parameters.Name}`]),
        ...(mode === undefined ? [] : [`mode ${mode} (its clients are briefly disconnected)`]),
        ...(circular === undefined ? [] : [`circular logging ${circular ? 'on' : 'off'}`]),
        ...(seeding === undefined ? [] : [`automatic seeding ${seeding ? 'on' : 'off'}`]),
        ...(parameters.Copies === undefined ? [] : [`${parameters.Copies} copies`]),
        ...(fence === undefined ? [] : [`fence command ${fence}`]),
        ...(parameters.AttachCommand === undefined ? [] : [`attach command ${parameters.AttachCommand}`]),
        ...(parameters.DetachCommand === undefined ? [] : [`detach command ${parameters.DetachCommand}`]),
      ];
      return `Set ${identity}: ${parts.join(', ')}`;
    },
  },
  examples: [
    {
      line: "Set-StorageGroup 'mbx01\\First Storage Group' -ReplicationMode sync-strict",
      what: 'Stops acknowledging changes that are on only one copy.',
    },
    {
      line: "Set-StorageGroup 'mbx01\\First Storage Group' -CircularLoggingEnabled:false",
      what: 'Keeps all log files from now on.',
    },
  ],
  handler: async (context, parameters) => {
    const { ReplicationMode: mode, CircularLoggingEnabled: circular, AutomaticSeedingEnabled: seeding } = parameters;
    const { FenceCommand: fence, AttachCommand: attach, DetachCommand: detach, Name: newName } = parameters;
    const { Copies: copies } = parameters;
    const before = await context.register();
    const group = findStorageGroup(before, parameters.Identity);
    const cannot = `Cannot change ${group.identity}`;
    if ([mode, circular, seeding, fence, attach, detach, newName, copies].every((given) => given === undefined)) {
      throw nothingGiven(
        cannot,
        'Give -Name, -ReplicationMode, -CircularLoggingEnabled, -AutomaticSeedingEnabled, -Copies, -AttachCommand, -DetachCommand or -FenceCommand',
      );
    }
    if (fence !== undefined && !group.record.sharedStorage) {
      throw new Problem('NotShared', `${cannot}: -FenceCommand is for shared storage, and its copies share nothing.`);
    }
    if (copies !== undefined) mustAllowCopies(before, group, copies);
    if ((attach ?? detach) !== undefined) mustBeAttached(group);
    if (fence !== undefined && fenceOf(fence) === null) await mustDoWithoutFence(context, group);
    if ((mode === 'async' || copies === 1) && group.record.witnessLog !== undefined)
      mustNotNeedLog(cannot, await gatherFacts(context), before, ({ name }) => name === group.name);
    let isRefused = false;
    let namesake: StorageGroup | undefined;
    await context.changeRegister((document) => {
      const record = member(document.storageGroups, group.name);
      // After an owner has given up, no other copy is known to have its last acknowledged changes. In async mode one of
      // them would count as complete.
      isRefused = mode === 'async' && record?.mode !== 'async' && record?.active === null;
      namesake = storageGroupsOf(document).find((other) => other.name !== group.name && isCalled(other, newName ?? ''));
      if (isRefused || namesake !== undefined) return undefined;
      return compose(document, [
        (current) => (newName === undefined ? undefined : renameStorageGroup(current, group.name, newName)),
        (current) => (mode === undefined ? undefined : setMode(current, group.name, mode)),
        (current) => (circular === undefined ? undefined : setCircularLogging(current, group.name, circular)),
        (current) => (seeding === undefined ? undefined : setAutomaticSeeding(current, group.name, seeding)),
        (current) => (copies === undefined ? undefined : setCopyCount(current, group.name, copies)),
        (current) => (fence === undefined ? undefined : setFenceCommand(current, group.name, fenceOf(fence))),
        (current) => (attach === undefined ? undefined : setAttachment(current, group.name, 'attach', attach)),
        (current) => (detach === undefined ? undefined : setAttachment(current, group.name, 'detach', detach)),
      ]);
    });
    if (namesake !== undefined)
      throw refused(
        group.shownName,
        'rename',
        `${namesake.identity} has this name, or was created with it. Choose another one`,
      );
    if (isRefused) {
      throw temporaryProblem(
        'NotActive',
        `${cannot}: no host owns it now, and async needs one. Try again when it is served.`,
      );
    }
    if (mode !== undefined && mode !== group.record.mode) await untilServed(context, [group.name], before);
  },
});

function mustBeAttached({ record, shownName }: StorageGroup): void {
  if (record.attachment !== undefined) return;
  const next = 'Create another storage group with them, and move the mailboxes with Move-Mailbox';
  throw refused(shownName, 'change', `it was created without -AttachCommand and -DetachCommand. ${next}`);
}

/** Only reachable hosts can take part in the lock test. Problem('StorageForgetsLocks' | …) */
async function mustDoWithoutFence(context: AdminContext, { record }: StorageGroup): Promise<void> {
  if (record.attachment !== undefined) return; // no two hosts see each other's locks there
  const reports = await context.hostReports();
  const hosts = record.copies.filter((copy) => reports.some(({ host, reachable }) => host === copy && reachable));
  const { folder = '' } = traitsOf(record, record.copies[0] ?? '');
  await mustKeepLocks(context, { folder, hosts }, null);
}
