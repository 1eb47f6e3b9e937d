/**
 * A command writes the desired state to the register, and the hosts apply it at their next poll. These functions wait
 * for that, because the next command of a script relies on it. The change stays in effect even if the wait fails.
 */
import { isProblem, temporaryProblem } from '../base/problem.ts';
import { hostOf } from '../cluster/copy-name.ts';
import { member, type RegisterDocument, serverOf } from '../cluster/register/register-document.ts';
import { blockedReason } from './cluster/service-state.ts';
import { type ClusterFacts, copyStatusAt, isServing, passiveHosts, reachableHosts, viewOf } from './cluster-facts.ts';
import type { AdminContext, ConfiguredHost } from './context.ts';
import { descriptionMethods } from './host-methods.ts';
import { adminLimits } from './limits.ts';
import { type StorageGroup, storageGroupsOf } from './objects.ts';
import { catchUpOrganisation } from './organisation.ts';
import { isUnanswered } from './unreachable-errors.ts';

/** `warning` means that the desired state is not reached or is unknown, and that waiting will not help. */
type WaitState = { readonly waitsFor: string } | { readonly warning?: string };
type StateCheck = (facts: ClusterFacts, group: StorageGroup) => WaitState;

const NEXT = 'Get-ClusteredMailboxServerStatus shows the progress';

/** Problem('NotObeyed' | 'NoQuorum') */
export async function untilDismounted(context: AdminContext, names: readonly string[]): Promise<void> {
  failIfPending(await untilSettled(context, names, dismounting), 'dismounted');
}

/** A storage group that needs manual intervention causes a warning. Problem('NotObeyed' | 'NoQuorum') */
export async function untilMounted(context: AdminContext, names: readonly string[]): Promise<void> {
  failIfPending(await untilSettled(context, names, mounting), 'mounted');
  await catchUpOrganisation(context);
}

/**
 * For commands that create or interrupt storage groups as a side effect, so a timeout is only a warning. With `before`,
 * it also waits for the end of the epochs in that document.
 */
export async function untilServed(
  context: AdminContext,
  names: readonly string[],
  before?: RegisterDocument,
): Promise<void> {
  const look: StateCheck = (facts, group) => {
    if (offlineReason(facts, group) !== undefined) return {};
    const isOldEpoch = group.record.epoch === member(before?.storageGroups ?? {}, group.name)?.epoch;
    if (isOldEpoch && isServing(facts, group)) return { waitsFor: `${group.identity} has not begun a new epoch` };
    return mounting(facts, group);
  };
  warnIfPending(context, await untilSettled(context, names, look));
}

/**
 * Waits until a new storage group is served and its passive copies are Healthy. Before that its mail would be on one
 * machine, and its server could not be moved. A timeout is only a warning.
 */
export async function untilReplicated(context: AdminContext, name: string): Promise<void> {
  warnIfPending(context, await untilSettled(context, [name], replicating));
}

/** Makes `hosts` apply changed settings now. A host that does not confirm reads them later by itself. */
export async function untilSettingsApplied(
  context: AdminContext,
  hosts: readonly ConfiguredHost[] = context.configuration.hosts.filter(hasFrontEndsOrCopies),
): Promise<void> {
  const tell = async ({ name }: ConfiguredHost): Promise<void> => {
    try {
      await context.askHost(name, descriptionMethods.learnSettings, undefined);
    } catch (error) {
      if (!isProblem(error)) throw error;
      const when = isUnanswered(error)
        ? 'does not answer, and applies it when it returns'
        : 'applies it within seconds';
      context.reportProgress(`${name} ${when}`);
    }
  };
  await Promise.all(hosts.map(tell));
}

function hasFrontEndsOrCopies({ roles }: ConfiguredHost): boolean {
  return roles.some((role) => role !== 'witness');
}

/** Returns what was still pending at the timeout. */
async function untilSettled(
  context: AdminContext,
  names: readonly string[],
  look: StateCheck,
): Promise<readonly string[]> {
  let standings: readonly WaitState[] = [];
  await context.untilFacts((facts) => {
    const groups = storageGroupsOf(facts.document).filter(({ name }) => names.includes(name));
    standings = groups.map((group) => look(facts, group));
    return standings.every((standing) => !('waitsFor' in standing));
  });
  for (const standing of standings) if ('warning' in standing) context.reportProgress(`Warning: ${standing.warning}`);
  return standings.flatMap((standing) => ('waitsFor' in standing ? standing.waitsFor : []));
}

function warnIfPending(context: AdminContext, states: readonly string[]): void {
  for (const state of states) context.reportProgress(`Warning: ${state}. ${NEXT}`);
}

function failIfPending(states: readonly string[], wish: string): void {
  if (states.length === 0) return;
  const state = `after at least ${adminLimits.obeyedWithinMs / 1_000} s ${states.join(', and ')}`;
  throw temporaryProblem(
    'NotObeyed',
    `Cannot confirm that it is ${wish} yet: ${state}. The request stays in effect; ${NEXT}.`,
  );
}

function dismounting(facts: ClusterFacts, group: StorageGroup): WaitState {
  const { active, copies } = group.record;
  const serving = copies.find((copy) => viewOf(facts, group.name, copy)?.state === 'active');
  if (serving !== undefined) return { waitsFor: `${serving} still serves ${group.identity}` };
  if (active === null || reachableHosts(facts).has(hostOf(active))) return {};
  return { warning: `${active} does not answer. If it runs, it stops serving ${group.identity} within its lease` };
}

function mounting(facts: ClusterFacts, group: StorageGroup): WaitState {
  if (isServing(facts, group)) return {};
  const blocked = blockedReason(facts, group);
  const reason = offlineReason(facts, group) ?? (isStarting(facts, group) ? undefined : blocked);
  if (reason !== undefined) return { warning: `${group.identity} is not served: ${reason}` };
  return { waitsFor: `no copy serves ${group.identity}${blocked === undefined ? '' : ` (${blocked})`}` };
}

function replicating(facts: ClusterFacts, group: StorageGroup): WaitState {
  if (offlineReason(facts, group) !== undefined) return {};
  if (!isServing(facts, group)) return mounting(facts, group);
  if (group.record.sharedStorage) return {};
  const unready = passiveHosts(group).filter((copy) => copyStatusAt(facts, group.name, copy) !== 'Healthy');
  const state = `${group.identity} has no Healthy copy on ${unready.join(', ')}`;
  if (unready.some((copy) => reachableHosts(facts).has(hostOf(copy)))) return { waitsFor: state };
  return unready.length === 0 ? {} : { warning: `${state}: no answer from there` };
}

function offlineReason({ document }: ClusterFacts, { name, record }: StorageGroup): string | undefined {
  if (serverOf(document, name)?.record.stopped !== undefined)
    return 'its server is stopped. Start-ClusteredMailboxServer starts it';
  return record.mounted ? undefined : 'it is dismounted. Mount-Database mounts it';
}

/** True if a reachable host has no process for its copy yet. */
function isStarting(facts: ClusterFacts, { name, record }: StorageGroup): boolean {
  const reachable = reachableHosts(facts);
  return record.copies.some((copy) => reachable.has(hostOf(copy)) && viewOf(facts, name, copy) === undefined);
}
