/**
 * Get-StorageGroupCopyStatus: the state of each passive copy. As in Exchange's CCR, it never reports on the active
 * copy. The state does not depend on traffic: a broken copy of an idle storage group is not Healthy, and a new one is.
 */
import { z } from 'zod';
import { type SummaryCopyStatus, summaryCopyStatus } from '../../../cluster/copy-status.ts';
import { traitsOf } from '../../../cluster/register/register-document.ts';
import type { LogMark } from '../../../replication/maintenance/log-marks.ts';
import { type ClusterFacts, copyFactsAt, gatherFacts, passiveHosts, reportOf } from '../../cluster-facts.ts';
import { type Column, declareCommand, type Row } from '../../command.ts';
import type { HostCondition } from '../../context.ts';
import { isoTime, type StorageGroup, sameName, selectStorageGroups } from '../../objects.ts';
import { printDuration } from '../../parameters/quantities.ts';
import { flag, name, storageGroupIdentity } from '../../parameters/schemas.ts';
import { protectionOf } from '../../protection/protection.ts';

const columns: readonly Column[] = [
  { name: 'Identity', type: 'text', description: 'server\\name' },
  { name: 'Name', type: 'text', description: 'The name of the storage group.' },
  { name: 'StorageGroupName', type: 'text', description: 'The name of the storage group.' },
  { name: 'SummaryCopyStatus', type: 'text', description: 'The overall state of the passive copy.' },
  { name: 'NotSupported', type: 'boolean', description: 'The storage group is of a kind that is not replicated.' },
  { name: 'NotConfigured', type: 'boolean', description: 'There is no passive copy.' },
  { name: 'Disabled', type: 'boolean', description: 'There is nothing to replicate to.' },
  { name: 'ServiceDown', type: 'boolean', description: "The copy's host or process does not respond." },
  { name: 'Initializing', type: 'boolean', description: 'The copy is starting.' },
  {
    name: 'Resynchronizing',
    type: 'boolean',
    description: 'The copy is finding where its log diverged from the active one.',
  },
  { name: 'Failed', type: 'boolean', description: 'The copy cannot replicate and replay.' },
  { name: 'FailedMessage', type: 'text', description: 'Why it is Failed.' },
  { name: 'Seeding', type: 'boolean', description: 'A seed is running.' },
  {
    name: 'SeedingReason',
    type: 'text',
    description: 'Why an automatic reseed is running; empty for a manual one.',
  },
  { name: 'SeedingPercent', type: 'number', description: 'The progress of the seed.' },
  { name: 'SeedingBytesPerSecond', type: 'number', description: 'The transfer rate of the seed.' },
  { name: 'SeedingSecondsLeft', type: 'number', description: 'How long the seed will take at this rate.' },
  { name: 'Suspend', type: 'boolean', description: 'An administrator has suspended it.' },
  { name: 'SuspendComment', type: 'text', description: "The administrator's reason." },
  { name: 'CCRTargetNode', type: 'text', description: 'The host of the passive copy.' },
  {
    name: 'CopyLogFolderPath',
    type: 'text',
    description: "The folder of a host's second copy; empty for a copy in the data folder.",
  },
  { name: 'ReplayLagTime', type: 'text', description: 'The replay lag of a standby copy.' },
  { name: 'TruncationLagTime', type: 'text', description: 'How much longer a standby copy keeps its log files.' },
  { name: 'CopyQueueLength', type: 'number', description: 'Log files not yet copied and inspected.' },
  { name: 'ReplayQueueLength', type: 'number', description: 'Log files inspected and not yet replayed.' },
  { name: 'LatestAvailableLogTime', type: 'time', description: 'When the newest log file was created.' },
  {
    name: 'LastCopyNotificationedLogTime',
    type: 'time',
    description: 'When the newest log file announced to the copy was created.',
  },
  { name: 'LastCopiedLogTime', type: 'time', description: 'When the last copied log file was created.' },
  { name: 'LastInspectedLogTime', type: 'time', description: 'When the last inspected log file was created.' },
  { name: 'LastReplayedLogTime', type: 'time', description: 'When the last replayed log file was created.' },
  { name: 'LastLogGenerated', type: 'number', description: 'Generation of the newest log file.' },
  {
    name: 'LastLogCopyNotified',
    type: 'number',
    description: 'Generation of the newest log file announced to the copy.',
  },
  { name: 'LastLogCopied', type: 'number', description: 'Generation of the last copied log file.' },
  { name: 'LastLogInspected', type: 'number', description: 'Generation of the last inspected log file.' },
  { name: 'LastLogReplayed', type: 'number', description: 'Generation of the last replayed log file.' },
  {
    name: 'InSync',
    type: 'boolean',
    description: 'The copy has every acknowledged change and can take over automatically.',
  },
  {
    name: 'CoveredByWitnessLog',
    type: 'boolean',
    description: 'The copy is not in sync, but the witness log has what it lacks, so it can take over without loss.',
  },
  { name: 'LatestFullBackupTime', type: 'time', description: 'When the last full backup was taken.' },
  { name: 'LatestIncrementalBackupTime', type: 'time', description: 'When the last incremental backup was taken.' },
  { name: 'DefragmentationStatus', type: 'text', description: 'The progress of the running defragmentation.' },
  { name: 'LatestDefragmentationTime', type: 'time', description: 'When one last finished since its process started.' },
  {
    name: 'DumpsterStatistics',
    type: 'list',
    description: 'With -DumpsterStatistics: delivered mail that each hub keeps for a lossy failover.',
  },
  {
    name: 'DumpsterServersNotAvailable',
    type: 'list',
    description: 'With -DumpsterStatistics: unreachable hubs; their mail is requested when they return.',
  },
  { name: 'ContentIndexState', type: 'text', description: "The copy's full-text index: Healthy, Crawling or Failed." },
];

export const getStorageGroupCopyStatus = declareCommand({
  name: 'Get-StorageGroupCopyStatus',
  synopsis: 'Shows the replication status of passive copies.',
  description:
    'Shows whether the passive copy is Healthy, why not, and how many log files it is behind. It always reports on the replication target.',
  parameters: () =>
    z.strictObject({
      Identity: storageGroupIdentity.optional(),
      Server: name('Only storage groups of this clustered mailbox server.').optional(),
      StandbyMachine: name('Only the copy on this host.').optional(),
      DumpsterStatistics: flag("Also queries the hubs' transport dumpsters."),
    }),
  permission: 'View-Only Administrator',
  columns,
  table: ['Name', 'SummaryCopyStatus', 'CopyQueueLength', 'ReplayQueueLength', 'LastInspectedLogTime'],
  examples: [
    { line: 'Get-StorageGroupCopyStatus', what: 'Shows the state of all passive copies.' },
    {
      line: "Get-StorageGroupCopyStatus 'mbx01\\First Storage Group' -Format List",
      what: 'Shows everything about one.',
    },
  ],
  handler: async (context, parameters) => {
    const { Identity: identity, Server: server, StandbyMachine: machine } = parameters;
    const facts = await gatherFacts(context);
    const conditions = parameters.DumpsterStatistics ? await context.hostConditions() : undefined;
    const groups = selectStorageGroups(facts.document, { identity, server });
    return groups.flatMap((group) =>
      targetsOf(group)
        .filter((host) => machine === undefined || sameName([host], machine) !== undefined)
        .map((host) => ({ ...rowOf(facts, group, host), ...dumpsterFields(facts, group, conditions) })),
    );
  },
});

/** A storage group with one copy has no target. It still gets a row, under the name of its only host. */
function targetsOf(group: StorageGroup): readonly string[] {
  const passive = passiveHosts(group);
  return passive.length > 0 ? passive : group.record.copies.slice(0, 1);
}

function rowOf(facts: ClusterFacts, group: StorageGroup, host: string): Row {
  const copy = copyFactsAt(facts, group.name, host);
  const view = reportOf(facts, group.name, host)?.view ?? null;
  const summary: SummaryCopyStatus = summaryCopyStatus(copy);
  return {
    Identity: group.identity,
    Name: group.shownName,
    StorageGroupName: group.shownName,
    SummaryCopyStatus: summary,
    NotSupported: !copy.isSupported,
    NotConfigured: !copy.isConfigured,
    Disabled: summary === 'Disabled',
    ServiceDown: !copy.isReachable,
    Initializing: copy.isInitializing,
    Resynchronizing: copy.isResynchronizing,
    Failed: copy.isFailed,
    FailedMessage: view?.failedMessage ?? null,
    Seeding: copy.isSeeding,
    ...seedFields(facts, group, host),
    Suspend: copy.isSuspended,
    SuspendComment: group.record.suspended[host] ?? null,
    CCRTargetNode: host,
    ...traitFields(group, host),
    CopyQueueLength: view?.copyQueueLength ?? null,
    ReplayQueueLength: view?.replayQueueLength ?? null,
    ...logFields(facts, group, host),
    InSync: group.record.inSync.includes(host),
    CoveredByWitnessLog: protectionOf(facts, group).coveredCopies.includes(host),
    ...upkeepFields(facts, group, host),
  };
}

function dumpsterFields(
  { hosts }: ClusterFacts,
  group: StorageGroup,
  conditions: readonly HostCondition[] | undefined,
): Row {
  if (conditions === undefined) return { DumpsterStatistics: [], DumpsterServersNotAvailable: [] };
  const hubs = hosts.filter(({ roles }) => roles.includes('hub')).map(({ host }) => host);
  const kept = conditions.flatMap(({ host, doors: frontEnds }) =>
    frontEnds
      .flatMap(({ traffic }) => traffic?.queues ?? [])
      .filter(({ storageGroup }) => storageGroup === group.name)
      .map(({ dumpsterMessages, dumpsterBytes }) => ({ host, dumpsterMessages, dumpsterBytes })),
  );
  return {
    DumpsterStatistics: kept.map(
      ({ host, dumpsterMessages, dumpsterBytes }) => `${host}: ${dumpsterMessages} messages, ${dumpsterBytes} bytes`,
    ),
    DumpsterServersNotAvailable: hubs.filter((hub) => kept.every(({ host }) => host !== hub)),
  };
}

function traitFields({ record }: StorageGroup, copy: string): Row {
  const { folder = null, standby } = traitsOf(record, copy);
  return {
    CopyLogFolderPath: folder,
    ReplayLagTime: standby === undefined ? null : printDuration(standby.replayLagMs),
    TruncationLagTime: standby === undefined ? null : printDuration(standby.truncationLagMs),
  };
}

function upkeepFields(facts: ClusterFacts, group: StorageGroup, host: string): Row {
  const report = reportOf(facts, group.name, host);
  const { backups, contentIndex = null } = report?.upkeep ?? {};
  const defragmentation = report?.maintenance?.defragmentation;
  return {
    LatestFullBackupTime: isoTime(backups?.latestFullMs ?? null),
    LatestIncrementalBackupTime: isoTime(backups?.latestIncrementalMs ?? null),
    DefragmentationStatus: defragmentation?.progress ?? null,
    LatestDefragmentationTime: isoTime(defragmentation?.lastMs ?? null),
    ContentIndexState: contentIndex?.state ?? null,
  };
}

function seedFields(facts: ClusterFacts, group: StorageGroup, host: string): Row {
  const seed = reportOf(facts, group.name, host)?.upkeep?.seed ?? null;
  const percent = seed === null ? null : Math.floor((seed.doneBytes * 100) / Math.max(1, seed.totalBytes));
  return {
    SeedingReason: seed?.reason ?? null,
    SeedingPercent: percent,
    SeedingBytesPerSecond: seed?.bytesPerSecond ?? null,
    SeedingSecondsLeft: seed?.secondsLeft ?? null,
  };
}

/** The newest generation comes from the active copy. If that is down, the target's last known value is used. */
function logFields(facts: ClusterFacts, group: StorageGroup, host: string): Row {
  const { active } = group.record;
  const source = active === null ? null : (reportOf(facts, group.name, active)?.logs ?? null);
  const target = reportOf(facts, group.name, host)?.logs ?? null;
  const generated = source?.generated ?? target?.generated;
  return {
    ...markFields('LatestAvailableLogTime', 'LastLogGenerated', generated),
    ...markFields('LastCopyNotificationedLogTime', 'LastLogCopyNotified', target?.copyNotified),
    ...markFields('LastCopiedLogTime', 'LastLogCopied', target?.copied),
    ...markFields('LastInspectedLogTime', 'LastLogInspected', target?.inspected),
    ...markFields('LastReplayedLogTime', 'LastLogReplayed', target?.replayed),
  };
}

function markFields(timeName: string, generationName: string, mark: LogMark | undefined): Row {
  return { [timeName]: isoTime(mark?.timeMs ?? null), [generationName]: mark?.generation ?? null };
}
