/** Steps shared by adding and evicting a node: computing the new votes, and notifying the hosts. */
import { isProblem, Problem, temporaryProblem } from '../base/problem.ts';
import type { Method, ResponseOf } from '../base/wire/method.ts';
import { chooseVotes, type NodeChange } from '../cluster/quorum/choose-votes.ts';
import type { AcceptorPlace } from '../cluster/register/document-records.ts';
import { compose } from '../cluster/register/failover/changes.ts';
import type { RegisterDocument } from '../cluster/register/register-document.ts';
import type { Witness } from '../cluster/votes/acceptor-places.ts';
import { describePlaces, witnessFrom } from './cluster/quorum.ts';
import type { WitnessParameters } from './cluster/quorum-parameters.ts';
import type { AcceptorReport, AdminContext, HostReport } from './context.ts';
import { descriptionMethods } from './host-methods.ts';

/** The witness after the change. `named` is set if it must be written to the configuration. */
export interface NextWitness {
  readonly witness: Witness | undefined;
  readonly named: Witness | undefined;
}

/**
 * Prefers the witness that the command names, then the one that votes, then the configured one. etcd is always written
 * to the configuration, because any other witness there limits the number of nodes.
 */
export async function nextWitness(
  context: AdminContext,
  parameters: WitnessParameters,
  acceptors: readonly AcceptorReport[],
): Promise<NextWitness> {
  const named = await witnessFrom(context, parameters);
  const etcd = acceptors[0]?.etcd;
  if (etcd !== undefined && named !== undefined) {
    throw new Problem(
      'WitnessNotNeeded',
      'Cannot use a witness: the register is in etcd, with any number of nodes. Leave the witness out.',
    );
  }
  if (etcd !== undefined) return { witness: { etcd }, named: { etcd } };
  const { witness: written } = context.configuration;
  const spare = written !== undefined && 'etcd' in written ? undefined : written;
  return { witness: named ?? votingWitness(acceptors) ?? spare, named };
}

function votingWitness(acceptors: readonly AcceptorReport[]): Witness | undefined {
  for (const { kind, name, path } of acceptors) {
    if (kind === 'share' && path !== null) return { share: path };
    if (kind === 'process') return { host: name };
  }
  return undefined;
}

/** The votes after the change; undefined if a quorum disk or etcd is the only vote. Problem('QuorumInvalid') */
export async function nextPlaces(
  context: AdminContext,
  acceptors: readonly AcceptorReport[],
  change: NodeChange,
  { witness }: NextWitness,
): Promise<readonly AcceptorPlace[] | undefined> {
  if (acceptors.some(({ kind }) => kind === 'disk' || kind === 'etcd')) return undefined;
  const [document, hosts] = await Promise.all([context.register(), context.hostReports()]);
  const down = new Set([
    ...acceptors.filter(({ failure }) => failure !== null).map(({ name }) => name),
    ...hosts.filter(({ reachable }) => !reachable).map(({ host }) => host),
  ]);
  return chooseVotes({ document, present: acceptors, down, witness }, change);
}

export async function changeVotes(context: AdminContext, places: readonly AcceptorPlace[] | undefined): Promise<void> {
  if (places === undefined) return;
  context.reportProgress(`The votes are now: ${describePlaces(places)}`);
  try {
    await context.changeAcceptors(places);
  } catch (error) {
    // An interrupted run of the same command has already changed them.
    if (!isProblem(error, 'VotesSame')) throw error;
  }
}

/** Applies all changes in one write to the register. It is not an error if nothing changes. */
export async function changeAll(
  context: AdminContext,
  changesOf: (document: RegisterDocument) => readonly ((document: RegisterDocument) => RegisterDocument | undefined)[],
): Promise<void> {
  await context.changeRegister((document) => compose(document, changesOf(document)));
}

/** Returns the notified hosts. The others are reported, and read the change from the register later. */
export async function notifyReachableHosts<Q>(
  context: AdminContext,
  hosts: readonly string[],
  method: Method<Q, void>,
  order: NoInfer<Q>,
): Promise<readonly string[]> {
  const reports = await context.hostReports();
  const isSilent = (host: string): boolean => reports.some((report) => report.host === host && !report.reachable);
  const silent = hosts.filter(isSilent);
  const hearing = hosts.filter((host) => !isSilent(host));
  for (const host of hearing) await context.askHost(host, method, order);
  if (silent.length > 0) context.reportProgress(`${silent.join(', ')} will read the change from the register`);
  return hearing;
}

/**
 * Notifies this host last: if it crashes earlier, it does not know the change yet, so a rerun continues the work.
 * Problem('HostsSilent') if a host is unreachable, before any is notified.
 */
export async function notifyHosts<Q>(
  context: AdminContext,
  hosts: readonly string[],
  method: Method<Q, void>,
  order: NoInfer<Q>,
): Promise<void> {
  const reports = await context.hostReports();
  const silent = hosts.filter((host) => reports.some((report) => report.host === host && !report.reachable));
  if (silent.length > 0) {
    throw temporaryProblem(
      'HostsSilent',
      `Cannot notify every host: ${silent.join(', ')} would miss the change. Start the hosts that are down, or evict a node that is lost with Remove-ClusterNode.`,
    );
  }
  const isOwn = (host: string): number => (host === context.hostName ? 1 : 0);
  for (const host of hosts.toSorted((left, right) => isOwn(left) - isOwn(right)))
    await context.askHost(host, method, order);
}

export type DescriptionSync = ResponseOf<typeof descriptionMethods.learnDescription>;

export async function syncDescription(context: AdminContext, host: string): Promise<DescriptionSync> {
  return await context.askHost(host, descriptionMethods.learnDescription, undefined);
}

/**
 * Makes the reachable hosts apply a change in the register now, instead of within seconds. The change is already
 * committed, so a failing host causes only a warning. Returns whether all hosts have applied it.
 */
export async function spreadDescription(context: AdminContext): Promise<boolean> {
  const lines: string[] = [];
  for (const report of await context.hostReports()) {
    const said = report.reachable ? await warningsOf(context, report.host) : [unreachableLine(report)];
    for (const line of said) context.reportProgress(line);
    lines.push(...said);
  }
  return lines.length === 0;
}

function unreachableLine({ host, roles }: HostReport): string {
  const line = `${host} will read the change from the register`;
  return roles.includes('hub')
    ? `Warning: ${line}. If it is running but cut off, it accepts and rejects mail as before`
    : line;
}

async function warningsOf(context: AdminContext, host: string): Promise<readonly string[]> {
  const warning = (fault: string): string => `Warning: ${host} is behind, and retries automatically: ${fault}`;
  try {
    return (await syncDescription(context, host)).faults.map(warning);
  } catch (error) {
    if (!isProblem(error)) throw error;
    return [warning(error.message)];
  }
}
