/**
 * Restore-StorageGroupCopy: activates a copy manually when none can be activated automatically (cases 5 and 10 of the
 * protocol). The possible loss is shown first, and must be accepted by a second confirmation or by -Force. A running
 * owner is never overruled: the copy's host watches the lease itself, and refuses while it may be valid.
 */
import { z } from 'zod';
import { Problem, temporaryProblem } from '../../../base/problem.ts';
import { hostOf, isOn } from '../../../cluster/copy-name.ts';
import { estimateLoss } from '../../../cluster/decisions/estimate-loss.ts';
import { mountObstacle } from '../../../cluster/decisions/mount.ts';
import { holdsAllAcknowledged } from '../../../cluster/holds-all-acknowledged.ts';
import type { ArchiveFetch } from '../../../cluster/register/archive-record.ts';
import { setReplacedBy } from '../../../cluster/register/configuration/configuration-changes.ts';
import { member, openElsewhere, serverOf, traitsOf } from '../../../cluster/register/register-document.ts';
import { type ClusterFacts, gatherFacts, isServing, viewOf } from '../../cluster-facts.ts';
import { declareCommand } from '../../command.ts';
import type { AdminContext } from '../../context.ts';
import { findStorageGroup, type StorageGroup, sameName } from '../../objects.ts';
import { flag, lineOfText, name, storageGroupIdentity } from '../../parameters/schemas.ts';
import { lossWithLog } from '../../protection/log-takeover.ts';
import { keeperConditions } from '../../protection/protection.ts';
import { storageMethods } from '../../storage-methods.ts';
import { askToFetch, describeExpectedLoss, fromArchiveParameter, recordFetch, withFetch } from '../archive-fetch.ts';
import { describeMissing, type Missing } from '../loss.ts';

const UNDONE_DELETIONS =
  'Warning: erasures and purges after that point are undone. Get-QuarantinedChange names them; run them again.';

interface Candidate {
  readonly group: StorageGroup;
  readonly host: string;
  /** What may be lost, without a full stop. */
  readonly loss: string;
  /** The active copy first hands over all its data. */
  readonly isPlanned: boolean;
  /** The copy that owns the storage group and cannot serve it, while its host answers. */
  readonly failedOwner?: string;
}

export const restoreStorageGroupCopy = declareCommand({
  name: 'Restore-StorageGroupCopy',
  synopsis: 'Forces the activation of a copy, accepting possible data loss.',
  description:
    'Use it when no automatic failover is possible because the only in-sync copy is gone, and no witness log has all its changes. The copy first fetches the newer changes that a witness log has, and those that the archive has, if one is enabled; if the archive fails, that causes a warning. It is then activated with the data it has; anything more on other copies is lost to clients, and the loss is recorded (Get-LossReport). Refused while another copy is or may still be active, and without -Force, which accepts the loss; on a terminal you confirm twice instead. If you can, recover the lost host instead. If it returns later, its copy quarantines the divergent records and resumes replication, or is Failed because its database contains them: to keep the lost data, save its folder before running Update-StorageGroupCopy. With -ReplaceLocations, the second copy on the same host replaces the first, even an active one: that hands over all its data first, nothing is lost, and clients reconnect. Running it again swaps them back, unless the first run was interrupted or -StandbyMachine names the copy. With -RestorePoint, after Dismount-Database, a standby copy is activated at an earlier point within its lag: later changes are quarantined on its host, Get-QuarantinedChange lists them, and Restore-QuarantinedMail restores their mail.',
  parameters: () =>
    z.strictObject({
      Identity: storageGroupIdentity,
      StandbyMachine: name('The host of the copy; required only if several could be activated.').optional(),
      ReplaceLocations: flag('Activates the copy on the other disk of the host that owns the storage group.'),
      RestorePoint: lineOfText(100)
        .min(1, 'it is empty')
        .describe(
          'For a standby copy: the point to restore to, a time such as 2026-11-22T14:30:00Z or a position such as 2:117.',
        )
        .optional(),
      FromArchive: fromArchiveParameter(),
      Force: flag('Accepts the loss without confirmation.'),
    }),
  permission: 'Server Administrator',
  change: {
    asks: true,
    describe: ({ Identity: identity, StandbyMachine: machine }) =>
      `Activate the copy of ${identity}${machine === undefined ? '' : ` on ${machine}`} with the data it has`,
    consequence: async (context, parameters) => {
      const facts = await gatherFacts(context);
      const candidate = chooseCandidate(facts, parameters);
      return `on ${candidate.host}, ${await expectedLoss(context, facts, candidate, parameters)}`;
    },
  },
  columns: [
    { name: 'Identity', type: 'text', description: 'server\\name' },
    { name: 'ActiveCopy', type: 'text', description: 'The host that owns it now.' },
    { name: 'Loss', type: 'text', description: 'What may have been lost.' },
  ],
  defaultFormat: 'List',
  examples: [
    {
      line: "Restore-StorageGroupCopy 'mbx01\\First Storage Group' -Force",
      what: 'Activates the remaining copy, although the other one had more data.',
    },
    {
      line: "Restore-StorageGroupCopy 'First Storage Group' -ReplaceLocations",
      what: 'Switches to the other disk of the same host.',
    },
    {
      line: "Restore-StorageGroupCopy 'First Storage Group' -StandbyMachine mbx01-node3 -RestorePoint 2026-11-22T14:30:00Z -Force",
      what: 'Rolls the storage group back to that point.',
    },
  ],
  handler: async (context, parameters) => {
    const facts = await gatherFacts(context);
    const candidate = chooseCandidate(facts, parameters);
    const { group, host, isPlanned, failedOwner } = candidate;
    if (!parameters.Force && !isPlanned) {
      const loss = await expectedLoss(context, facts, candidate, parameters);
      throw new Problem(
        'LossNotAccepted',
        `Cannot activate the copy of ${group.identity} on ${host} without confirmation: ${loss}. Give -Force to accept that.`,
      );
    }
    const note = (copy: string | undefined) => context.changeRegister((now) => setReplacedBy(now, group.name, copy));
    if (meansOtherDisk(parameters)) await note(host);
    const released =
      failedOwner === undefined || failedOwner === host ? {} : await release(context, group, failedOwner);
    const order = { ...orderOf(group, parameters), ...released };
    const { archive } =
      isPlanned && host === group.record.active
        ? { archive: null }
        : await context.askHost(host, storageMethods.activate, order, (line) => context.reportProgress(line));
    if (meansOtherDisk(parameters)) await note(undefined);
    if (archive !== null) await recordFetch(context, { storageGroup: group.name, copy: host }, archive);
    if (parameters.RestorePoint !== undefined) context.reportProgress(UNDONE_DELETIONS);
    const loss = await actualLoss(context, candidate, parameters, archive);
    return [{ Identity: group.identity, ActiveCopy: host, Loss: loss }];
  },
});

function orderOf(
  { name: storageGroup }: StorageGroup,
  { RestorePoint: restorePoint, FromArchive: fromArchive }: Wanted,
) {
  return {
    storageGroup,
    ...(restorePoint !== undefined && { restorePoint }),
    ...(fromArchive !== undefined && { fromArchive }),
  };
}

function mayFetch(facts: ClusterFacts, { group, host, isPlanned }: Candidate): boolean {
  const holdsAll = holdsAllAcknowledged(group.record, host, viewOf(facts, group.name, host));
  return facts.document.archive !== undefined && !isPlanned && !holdsAll;
}

async function expectedLoss(context: AdminContext, facts: ClusterFacts, candidate: Candidate, wanted: Wanted) {
  const ownLoss = await lossWithArchive(context, facts, candidate, wanted);
  if (candidate.isPlanned || wanted.RestorePoint !== undefined) return ownLoss;
  const conditions = await keeperConditions(context, facts);
  return lossWithLog(facts, candidate.group, candidate.host, { ownLoss, conditions });
}

/** Asks the copy what it would fetch from the archive. */
async function lossWithArchive(context: AdminContext, facts: ClusterFacts, candidate: Candidate, wanted: Wanted) {
  const { group, host, loss } = candidate;
  if (!mayFetch(facts, candidate)) return loss;
  const missing = missingOn(facts, group, host);
  const request = { ...orderOf(group, wanted), document: facts.document, isPreview: true, isQuorumForced: false };
  const fetch = await askToFetch(context, { copy: host, endLsn: missing.lastKept.lsn }, request);
  return wanted.RestorePoint === undefined ? describeExpectedLoss(missing, fetch) : withFetch(loss, fetch, 'before');
}

async function actualLoss(
  context: AdminContext,
  { group, host, loss }: Candidate,
  wanted: Wanted,
  fetch: ArchiveFetch | null,
) {
  const keeper = group.record.inSync.includes(host) ? undefined : group.record.witnessLog?.keeper;
  const mayHaveGrown = keeper !== undefined || (fetch !== null && fetch.throughLsn !== fetch.fromLsn);
  if (!mayHaveGrown || wanted.RestorePoint !== undefined) return withFetch(loss, fetch, 'after');
  const recorded = member((await context.register()).storageGroups, group.name)?.lossy;
  if (recorded !== undefined && recorded.epoch > group.record.epoch)
    return withFetch(describeMissing(recorded), fetch, 'after');
  return withFetch(
    keeper === undefined ? loss : `nothing is lost: the witness log on ${keeper} had the rest`,
    fetch,
    'after',
  );
}

/** Problem('StorageGroupNotFound' | 'CopyActive' | 'CopyNotFound' | 'CopyAmbiguous' | 'CopyUnusable') */
function chooseCandidate(facts: ClusterFacts, wanted: Wanted): Candidate {
  const { Identity: identity, StandbyMachine: machine, ReplaceLocations: isOnSameHost } = wanted;
  const group = findStorageGroup(facts.document, identity);
  const cannot = `Cannot activate a copy of ${group.identity}`;
  const isPlanned = isServing(facts, group);
  if (isPlanned) refuseActive(group, machine, cannot);
  if (wanted.RestorePoint !== undefined) return standbyCandidate(facts, group, wanted, wanted.RestorePoint);
  if (isPlanned && !isOnSameHost) {
    throw new Problem(
      'CopyActive',
      `${cannot}: the one on ${group.record.active} is active. Move-ClusteredMailboxServer moves it to another host, -ReplaceLocations to another disk of this one.`,
    );
  }
  const { replacedBy, active } = group.record;
  if (meansOtherDisk(wanted) && isPlanned && replacedBy === active)
    return { group, host: active, loss: 'nothing changes: an interrupted command has already activated it', isPlanned };
  if (meansOtherDisk(wanted) && !isPlanned) refuseWhileOwnerStarts(facts, group, cannot);
  const named = isOnSameHost ? siblingOf(group, machine, cannot) : machine;
  const host = named === undefined ? onlyUsable(facts, group, cannot) : usableOn(facts, group, named, cannot);
  const loss = isPlanned
    ? 'nothing is lost: the active copy hands over all its data first'
    : lossAt(facts, group, host);
  return { group, host, loss, isPlanned, ...ownerToRelease(facts, group, host) };
}

/** The successor's service knows that a failed copy on its own host serves no client, unless that copy hangs. */
function ownerToRelease(facts: ClusterFacts, group: StorageGroup, heir: string): Pick<Candidate, 'failedOwner'> {
  const { active: owner } = group.record;
  const view = owner === null ? undefined : viewOf(facts, group.name, owner);
  if (owner === null || view?.state !== 'failed') return {};
  return view.stall?.isHung === true || !isOn(owner, hostOf(heir)) ? { failedOwner: owner } : {};
}

/**
 * A hung or failed owner keeps the storage group while no copy may be activated automatically, and its host keeps
 * renewing the lease. So that host is asked to release it.
 */
async function release(context: AdminContext, group: StorageGroup, owner: string): Promise<{ version: number }> {
  await context.askHost(owner, storageMethods.release, { storageGroup: group.name });
  return { version: (await context.register()).version };
}

/**
 * The command itself changes which copy is on "the other disk", so the choice is recorded in the register until the
 * command ends.
 */
function meansOtherDisk({ ReplaceLocations: isOnSameHost, StandbyMachine: machine }: Wanted): boolean {
  return isOnSameHost && machine === undefined;
}

/** A caller that missed the command's result runs it again. Problem('CopyActive') */
function refuseActive({ record }: StorageGroup, machine: string | undefined, cannot: string): void {
  const { active, copies } = record;
  if (active === null || machine === undefined || sameName([active], machine) === undefined) return;
  const others = copies.filter((copy) => copy !== active).join(', ') || 'none';
  throw new Problem('CopyActive', `${cannot}: ${active} is the active one already. Other copies: ${others}.`);
}

/**
 * Guards against a repeated command after the host died right after the switch. "The other disk" would now be the old
 * one, which lacks what the new owner has accepted since. Problem('CopyActive')
 */
function refuseWhileOwnerStarts(facts: ClusterFacts, group: StorageGroup, cannot: string): void {
  const { active: owner } = group.record;
  if (owner === null) return;
  const server = serverOf(facts.document, group.name)?.record;
  const view = viewOf(facts, group.name, owner);
  if (mountObstacle({ copy: owner, group: group.record, server, view }) !== undefined) return;
  const next = 'Wait until it is active. To activate another one anyway, name it with -StandbyMachine';
  throw temporaryProblem('CopyActive', `${cannot}: ${owner} is in sync and about to become active. ${next}.`);
}

interface Wanted {
  readonly Identity: string;
  readonly StandbyMachine?: string | undefined;
  readonly ReplaceLocations: boolean;
  readonly RestorePoint?: string | undefined;
  readonly FromArchive?: boolean | undefined;
}

/**
 * Only a storage group that is not being served can be rolled back. Otherwise mail that arrived meanwhile would be lost
 * silently. Problem('CopyActive' | 'CopyNotStandby' | 'CopyNotFound' | 'CopyAmbiguous' | 'CopyUnusable')
 */
function standbyCandidate(facts: ClusterFacts, group: StorageGroup, wanted: Wanted, point: string): Candidate {
  const cannot = `Cannot roll ${group.identity} back to ${point}`;
  if (group.record.mounted || isServing(facts, group)) {
    throw new Problem('CopyActive', `${cannot}: it is mounted and receives mail. Run Dismount-Database first.`);
  }
  const late = group.record.copies.filter((copy) => traitsOf(group.record, copy).standby !== undefined);
  const [only, other] = late;
  const named = wanted.StandbyMachine ?? only;
  if (named === undefined || (wanted.StandbyMachine !== undefined && sameName(late, named) === undefined)) {
    const those = late.length === 0 ? 'it has none' : `the standby copies are ${late.join(', ')}`;
    throw new Problem(
      'CopyNotStandby',
      `${cannot}: only a standby copy has a replay lag, and ${those}. Restore-Mailbox can use a backup instead.`,
    );
  }
  if (wanted.StandbyMachine === undefined && other !== undefined) {
    throw new Problem(
      'CopyAmbiguous',
      `${cannot}: there are several standby copies (${late.join(', ')}). Choose one with -StandbyMachine.`,
    );
  }
  const host = usableOn(facts, group, named, cannot);
  return { group, host, loss: `everything after ${point} is quarantined`, isPlanned: false };
}

/** The other copy on the host that owns the storage group, or owned it last. Problem('CopyNotFound') */
function siblingOf({ record }: StorageGroup, machine: string | undefined, cannot: string): string {
  const owner = record.active ?? record.givenUpBy ?? '';
  const siblings = record.copies.filter((copy) => copy !== owner && isOn(copy, hostOf(owner)));
  const sibling = machine === undefined ? siblings[0] : sameName(siblings, machine);
  if (sibling !== undefined) return sibling;
  throw new Problem(
    'CopyNotFound',
    `${cannot}: ${hostOf(owner) || 'no host'} has no second copy of it. Enable-StorageGroupCopy -CopyLogFolderPath creates one.`,
  );
}

function onlyUsable(facts: ClusterFacts, group: StorageGroup, cannot: string): string {
  const usable = group.record.copies.filter((host) => viewOf(facts, group.name, host)?.mayTakeOver === true);
  const [only, other] = usable;
  if (only === undefined) {
    const states = group.record.copies.map((host) => `${host} ${unusableReason(facts, group, host)}`);
    throw new Problem('CopyUnusable', `${cannot}: none is usable (${states.join('; ')}). Start their hosts.`);
  }
  if (other === undefined || group.record.sharedStorage) return only;
  const ends = usable.map(
    (host) => `${host}: ${lossWithLog(facts, group, host, { ownLoss: lossAt(facts, group, host), conditions: [] })}`,
  );
  throw new Problem(
    'CopyAmbiguous',
    `${cannot}: several are usable (${ends.join('. ')}). Choose one with -StandbyMachine.`,
  );
}

function usableOn(facts: ClusterFacts, group: StorageGroup, machine: string, cannot: string): string {
  const host = sameName(group.record.copies, machine);
  if (host === undefined) {
    const hosts = group.record.copies.join(', ');
    throw new Problem('CopyNotFound', `${cannot} on ${machine}: there is none. Hosts with a copy: ${hosts}.`);
  }
  if (viewOf(facts, group.name, host)?.mayTakeOver === true) return host;
  throw new Problem(
    'CopyUnusable',
    `${cannot}: ${host} ${unusableReason(facts, group, host)}. Get-StorageGroupCopyStatus says more.`,
  );
}

function unusableReason(facts: ClusterFacts, group: StorageGroup, host: string): string {
  const view = viewOf(facts, group.name, host);
  if (view === undefined) return 'does not answer';
  return view.failedMessage ?? (view.seeding ? 'is being seeded' : 'is not verified yet');
}

function lossAt(facts: ClusterFacts, group: StorageGroup, host: string): string {
  if (group.record.sharedStorage) {
    const others = openElsewhere(group.record, host).map(hostOf).join(', ');
    const danger = `${others} must be switched off: it would destroy the files if it wrote again`;
    return others === '' ? 'nothing is lost' : `nothing is lost, but ${danger}`;
  }
  if (holdsAllAcknowledged(group.record, host, viewOf(facts, group.name, host)))
    return 'nothing acknowledged is missing, as far as is known';
  return describeMissing(missingOn(facts, group, host));
}

function missingOn(facts: ClusterFacts, { name, record: { hint } }: StorageGroup, host: string): Missing {
  const view = viewOf(facts, name, host);
  const lastKept = { lsn: view?.durableLsn ?? 0, generation: view?.generation ?? 0 };
  return { ...estimateLoss(hint, lastKept), lastKept, hint };
}
