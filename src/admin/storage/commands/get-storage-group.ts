/** Get-StorageGroup: what the cluster has decided about each storage group. */
import { z } from 'zod';
import { missingCopies } from '../../../cluster/placement/wanted-copies.ts';
import { knownCopies, traitsOf } from '../../../cluster/register/register-document.ts';
import { type ClusterFacts, gatherFacts, reportOf, viewOf } from '../../cluster-facts.ts';
import { declareCommand, type Row } from '../../command.ts';
import type { HostCondition } from '../../context.ts';
import { isoTime, type StorageGroup, selectStorageGroups } from '../../objects.ts';
import { name, storageGroupIdentity } from '../../parameters/schemas.ts';
import { keeperConditions, protectionOf } from '../../protection/protection.ts';

export const getStorageGroup = declareCommand({
  name: 'Get-StorageGroup',
  synopsis: 'Shows storage groups.',
  description:
    'Shows each storage group as recorded in the cluster: its copies, which one is active, which are in sync, its replication mode, and whether new mail is on two machines. Get-StorageGroupCopyStatus shows the state of the copies.',
  parameters: () =>
    z.strictObject({
      Identity: storageGroupIdentity.optional(),
      Server: name('Only storage groups of this clustered mailbox server.').optional(),
    }),
  permission: 'View-Only Administrator',
  columns: [
    { name: 'Identity', type: 'text', description: 'server\\name' },
    { name: 'Name', type: 'text', description: 'The name of the storage group.' },
    { name: 'Server', type: 'text', description: 'The clustered mailbox server that serves it.' },
    {
      name: 'Replicated',
      type: 'text',
      description: 'NonShared: copies that share nothing. Shared: one, on shared storage. None: one only.',
    },
    { name: 'Recovery', type: 'boolean', description: 'Whether it is a recovery storage group.' },
    { name: 'Mode', type: 'text', description: 'The replication mode: sync, sync-strict or async.' },
    { name: 'ActiveCopy', type: 'text', description: 'The host that owns it; empty if none does.' },
    {
      name: 'Copies',
      type: 'list',
      description: 'The copies by host, in order of preference; HOST:local is one on another disk of a host.',
    },
    {
      name: 'StandbyCopies',
      type: 'list',
      description: 'Copies with a deliberate replay lag; commits do not wait for them.',
    },
    { name: 'MissingCopies', type: 'number', description: 'Copies that the cluster still has to add or seed.' },
    { name: 'InSyncCopies', type: 'list', description: 'Copies that have every acknowledged change.' },
    {
      name: 'OnTwoMachines',
      type: 'boolean',
      description:
        'Whether every acknowledged change is on two machines: in copies, or in a copy and the witness log. Empty for shared storage.',
    },
    { name: 'Protection', type: 'text', description: 'Where new mail is stored, or why not on two machines.' },
    {
      name: 'WitnessLog',
      type: 'text',
      description: 'Off, NotApplicable, NoKeeper, Ready, Filling, Counting, Stopped or Unusable.',
    },
    { name: 'WitnessLogKeeper', type: 'text', description: 'The witness host that keeps its log, or would.' },
    { name: 'WitnessLogRoomBytes', type: 'number', description: 'How much the logs on that host may still grow.' },
    { name: 'WitnessLogError', type: 'text', description: 'Why the log is not written, or its keeper is unfit.' },
    {
      name: 'WitnessLogNextAttempt',
      type: 'time',
      description: 'When the active copy tries the keeper again; in the past while that attempt runs.',
    },
    {
      name: 'ExposedChanges',
      type: 'number',
      description:
        "Acknowledged changes that are only on the active copy's disk, as far as is known since its activation; empty if it does not respond.",
    },
    { name: 'SuspendedCopies', type: 'list', description: 'Copies that an administrator has suspended.' },
    {
      name: 'Mounted',
      type: 'boolean',
      description:
        'Whether it should be online; Get-StorageGroupCopyStatus and Test-ReplicationHealth show whether it is.',
    },
    {
      name: 'CircularLoggingEnabled',
      type: 'boolean',
      description: 'Whether log files are deleted once they are no longer needed.',
    },
    {
      name: 'AutomaticSeedingEnabled',
      type: 'boolean',
      description: 'Whether a copy that was offline too long is reseeded automatically.',
    },
    {
      name: 'SharedStoragePath',
      type: 'text',
      description: 'For shared storage: the path of its files on the owning host; otherwise empty.',
    },
    {
      name: 'FenceCommand',
      type: 'text',
      description: 'For shared storage: the command that fences a host before another takes over.',
    },
    {
      name: 'AttachCommand',
      type: 'text',
      description: 'For an attached file system: the command that mounts it on its owner.',
    },
    { name: 'DetachCommand', type: 'text', description: 'For an attached file system: the command that unmounts it.' },
    { name: 'LogFilePrefix', type: 'text', description: 'The prefix of its log file names.' },
    { name: 'Epoch', type: 'number', description: 'Incremented by every activation.' },
  ],
  table: ['Name', 'Server', 'Replicated', 'Mode', 'ActiveCopy', 'InSyncCopies', 'OnTwoMachines'],
  examples: [
    { line: 'Get-StorageGroup', what: 'Lists the storage groups and the hosts of their active copies.' },
    { line: "Get-StorageGroup 'mbx01\\First Storage Group' -Format List", what: 'Shows everything about one.' },
  ],
  handler: async (context, { Identity: identity, Server: server }) => {
    const facts = await gatherFacts(context);
    const groups = selectStorageGroups(facts.document, { identity, server });
    const conditions = await keeperConditions(context, facts);
    return groups.map((group) => rowOf(facts, group, conditions));
  },
});

function rowOf(facts: ClusterFacts, group: StorageGroup, conditions: readonly HostCondition[]): Row {
  const { identity, name: groupName, shownName, server, record } = group;
  const { isOnTwoMachines, summary, witnessLog, keeper, fault } = protectionOf(facts, group, conditions);
  const report = record.active === null ? undefined : reportOf(facts, groupName, record.active);
  const view = viewOf(facts, groupName, record.active ?? '');
  return {
    Identity: identity,
    Name: shownName,
    Server: server,
    Replicated: replicationOf(record.copies.length, record.sharedStorage),
    Recovery: false,
    Mode: record.mode,
    ActiveCopy: record.active,
    Copies: record.copies,
    StandbyCopies: knownCopies(record).standby,
    MissingCopies: missingCopies(record),
    InSyncCopies: record.inSync,
    OnTwoMachines: isOnTwoMachines,
    Protection: summary,
    WitnessLog: witnessLog,
    WitnessLogKeeper: keeper?.host ?? null,
    WitnessLogRoomBytes: keeper?.roomBytes ?? null,
    WitnessLogError: fault ?? keeper?.fault ?? null,
    WitnessLogNextAttempt: isoTime(fault === undefined ? null : (view?.witnessAttemptMs ?? null)),
    ExposedChanges: report?.upkeep?.exposedChanges ?? null,
    SuspendedCopies: Object.keys(record.suspended),
    Mounted: record.mounted,
    CircularLoggingEnabled: record.circularLogging,
    AutomaticSeedingEnabled: record.automaticSeeding ?? true,
    SharedStoragePath: sharedPathOf(record),
    FenceCommand: record.fenceCommand ?? null,
    AttachCommand: record.attachment?.attach ?? null,
    DetachCommand: record.attachment?.detach ?? null,
    LogFilePrefix: 'E00',
    Epoch: record.epoch,
  };
}

function sharedPathOf(record: StorageGroup['record']): string | null {
  const owner = record.active ?? record.copies[0];
  return record.sharedStorage && owner !== undefined ? (traitsOf(record, owner).folder ?? null) : null;
}

function replicationOf(copies: number, shared: boolean): string {
  if (shared) return 'Shared';
  return copies > 1 ? 'NonShared' : 'None';
}
