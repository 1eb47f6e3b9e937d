/**
 * Tests whether shared storage enforces locks: some network file systems keep them per host. In that case only a fence
 * command prevents two hosts from writing at once.
 */
import { isProblem, Problem, temporaryProblem } from '../../base/problem.ts';
import { hostOf } from '../../cluster/copy-name.ts';
import { member, traitsOf } from '../../cluster/register/register-document.ts';
import type { CheckResult } from '../check-result.ts';
import { type ClusterFacts, isServing, reachableHosts } from '../cluster-facts.ts';
import type { AdminContext } from '../context.ts';
import { type StorageGroup, storageGroupsOf } from '../objects.ts';
import { storageMethods } from '../storage-methods.ts';

const REMEDY = 'mount it with working locks (NFS without local_lock, SMB without nobrl)';

export interface SharedPlace {
  readonly folder: string;
  /** The first host holds a lock on the storage, and the others try to take it. */
  readonly hosts: readonly string[];
}

/** Problem('StorageForgetsLocks' | 'LockTrialUnclear' | 'LockTrialRuns' | 'DiskFailed' | …) */
export async function mustKeepLocks(context: AdminContext, place: SharedPlace, fence: string | null): Promise<void> {
  const [holder = '', ...others] = place.hosts;
  if (others.length === 0) return;
  const recipient = await whoTakesHeldLock(context, place.folder, holder, others);
  if (recipient === undefined) return;
  const state = `it does not enforce locks: ${recipient} acquired a lock that ${holder} held`;
  if (fence !== null) {
    const meaning = 'Only the fence command prevents two hosts from writing there at once. Test it before you need it';
    return context.reportProgress(`Warning about ${place.folder}: ${state}. ${meaning}`);
  }
  const next = `Give -FenceCommand to New-StorageGroup or Set-StorageGroup, or ${REMEDY}`;
  throw new Problem('StorageForgetsLocks', `Cannot share ${place.folder} without a fence command: ${state}. ${next}.`);
}

/**
 * One check per storage group without a fence command. A new cluster's storage is first tested here, because the other
 * hosts were not running before. It is tested once per host start, because it is not remounted while its files are
 * open, and only while all is healthy, because dead storage blocks its callers.
 */
export async function storageLockChecks(context: AdminContext, facts: ClusterFacts): Promise<readonly CheckResult[]> {
  const groups = storageGroupsOf(facts.document).filter(
    ({ record }) =>
      record.sharedStorage &&
      record.fenceCommand === undefined &&
      record.attachment === undefined &&
      record.copies.length > 1,
  );
  const checks: CheckResult[] = [];
  for (const group of groups) {
    const fault = await forgetfulStorage(context, facts, group);
    const error = fault && `${group.identity}: ${fault}`;
    const storageGroups = fault === undefined ? [] : [group.identity];
    checks.push({ server: group.server, check: 'SharedStorageLocks', error, storageGroups });
  }
  return checks;
}

async function forgetfulStorage(
  context: AdminContext,
  facts: ClusterFacts,
  group: StorageGroup,
): Promise<string | undefined> {
  const hosts = group.record.copies.map(hostOf);
  const { folder = '' } = traitsOf(group.record, group.record.copies[0] ?? '');
  const starts = hosts.map((host) => `${host} ${member(facts.document.nodes, host)?.incarnation ?? 0}`);
  const trial = [folder, ...starts].join('\n');
  const known = context.storageTrials.get(group.name);
  if (known?.trial === trial) return known.fault;
  const reachable = reachableHosts(facts);
  if (!isServing(facts, group) || !hosts.every((host) => reachable.has(host))) return undefined;
  const [holder = '', ...others] = hosts;
  try {
    const recipient = await whoTakesHeldLock(context, folder, holder, others);
    const next = `Give Set-StorageGroup a -FenceCommand, or ${REMEDY}`;
    const fault =
      recipient && `${folder} does not enforce locks: ${recipient} acquired a lock that ${holder} held. ${next}`;
    context.storageTrials.set(group.name, { trial, fault });
    return fault;
  } catch (error) {
    if (!isProblem(error)) throw error;
    // Another test is running, or a host has just failed. The next check tries again.
    return error.temporary ? undefined : error.message;
  }
}

async function whoTakesHeldLock(
  context: AdminContext,
  folder: string,
  holder: string,
  others: readonly string[],
): Promise<string | undefined> {
  const ask = async (host: string, step: 'hold' | 'try' | 'release'): Promise<boolean> => {
    const response = await context.askHost(host, storageMethods.lockStorage, { folder, step });
    return response.isHeld;
  };
  await ask(holder, 'hold');
  const recipient = await firstWithout(others, (host) => ask(host, 'try'));
  const wasHeld = await ask(holder, 'release');
  if (recipient === undefined || wasHeld) return recipient;
  const state = `${holder} did not hold its lock for long enough`;
  throw temporaryProblem('LockTrialUnclear', `Cannot tell whether ${folder} enforces locks: ${state}. Try again.`);
}

async function firstWithout(hosts: readonly string[], isHeld: (host: string) => Promise<boolean>) {
  for (const host of hosts) if (!(await isHeld(host))) return host;
  return undefined;
}
