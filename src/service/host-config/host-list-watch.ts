/**
 * Polls the register, so that a host that was down or cut off catches up on added and removed nodes. Add-ClusterNode
 * and Remove-ClusterNode therefore need not reach it. A peeked document may never have been decided, in which case the
 * list briefly has one host too many. Domains, storage groups and network settings affect mail, so for them a peek only
 * triggers a read of the decided register.
 */

import * as v from 'valibot';
import type { DescriptionSync } from '../../admin/cluster-nodes.ts';
import type { descriptionMethods } from '../../admin/host-methods.ts';
import { type PeriodicTask, runPeriodically } from '../../base/async/periodic-task.ts';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { type Problem, temporaryProblem } from '../../base/problem.ts';
import type { ResponseOf } from '../../base/wire/method.ts';
import type { AcceptorSet } from '../../cluster/quorum/acceptor-set.ts';
import { hostsToLearn, type KnownHost, withPorts } from '../../cluster/register/configuration/known-hosts.ts';
import type { Register } from '../../cluster/register/register.ts';
import { type HostPlace, isEvicted, member, type RegisterDocument } from '../../cluster/register/register-document.ts';
import { parseRegisterValue } from '../../cluster/register/register-value.ts';
import { etcdAmong } from '../../cluster/votes/acceptor-places.ts';
import { canonicalDomain } from '../../mail/address.ts';
import { type HostConfig, rolesSchema } from '../../platform/config/config.ts';
import { scaledTimeout } from '../../platform/process/timeout-scale.ts';
import { takesCommands } from '../security/host-callers.ts';
import type { HostKeys } from '../security/host-keys.ts';
import { addressesOf } from './config-edits.ts';
import { without } from './config-updates.ts';
import type { AddHostRequest, HostList } from './host-list.ts';

const POLL_INTERVAL_MS = 3_000;
const PEEK_TIMEOUT_MS = 2_000;
const READ_TIMEOUT_MS = 3_000;

export interface HostListWatchOptions {
  readonly config: HostConfig;
  readonly register: Pick<Register, 'peek'> & Partial<Pick<AcceptorSet, 'acceptors' | 'places'>>;
  readonly hostList: HostList;
  /** Gets the document of each poll. */
  readonly onSeen?: (document: RegisterDocument) => void;
  readonly keys?: Pick<HostKeys, 'look'>;
  readonly clock: Clock;
  readonly logger: Logger;
}

type SyncParts = Pick<HostListWatchOptions, 'config' | 'hostList'> & { readonly register: Register };

/** Starts polling. `onLooked` is called after each poll, whether it succeeded or failed. */
export function watchHostList(options: HostListWatchOptions & SyncParts, onLooked: () => void): PeriodicTask {
  const { clock, logger } = options;
  const period = { clock, logger, name: 'list of hosts', intervalMs: POLL_INTERVAL_MS };
  return runPeriodically(period, () => look(options).finally(onLooked));
}

/** Problem('NoQuorum'), and the Problems of HostList. */
export async function look(options: HostListWatchOptions & SyncParts): Promise<void> {
  let isBehind = false;
  const onSeen = (document: RegisterDocument): void => {
    isBehind = options.hostList.hasToLearn(document);
    options.onSeen?.(document);
  };
  try {
    await learnHosts({ ...options, onSeen });
  } finally {
    if (isBehind) await learnDescription(options);
  }
}

/**
 * Updates this host's configuration from the register. A command can trigger this too. Its request carries no data, and
 * so can never be stale. Problem('NoQuorum')
 */
export async function learnDescription({ config, register, hostList }: SyncParts): Promise<DescriptionSync> {
  const within = scaledTimeout(READ_TIMEOUT_MS);
  // A pure witness may only peek. It handles no mail, and its next poll corrects a value that was never decided.
  const read = await (takesCommands(config) ? register.change(() => undefined, within) : register.peek(within));
  if (read === undefined || !('document' in read) || read.document === undefined) throw noQuorum(config);
  await hostList.learn(read.document);
  const { acceptedDomains, networks } = config;
  return { acceptedDomains, listsNetworks: networks !== undefined, faults: hostList.unlearned };
}

export type MailScope = ResponseOf<typeof descriptionMethods.mailScope>;

/**
 * Returns the cluster's current storage groups and domains, and updates this host's configuration with them if
 * possible. Unauthenticated clients can make a front end request this, so it uses a ballot only if there is something
 * to update. Problem('NoQuorum')
 */
export async function learnMailScope(learner: SyncParts): Promise<MailScope> {
  const { config, register } = learner;
  const peeked = await register.peek(scaledTimeout(PEEK_TIMEOUT_MS));
  if (peeked === undefined) throw noQuorum(config);
  const { storageGroups, acceptedDomains = [] } = peeked.document;
  const scope = { storageGroups: Object.keys(storageGroups), acceptedDomains };
  if (!covers(config, scope)) await learnDescription(learner);
  return scope;
}

export function covers({ clusteredMailboxServer, acceptedDomains }: HostConfig, scope: MailScope): boolean {
  const unknownGroups = without(scope.storageGroups, clusteredMailboxServer.storageGroups);
  return unknownGroups.length + without(scope.acceptedDomains, acceptedDomains, canonicalDomain).length === 0;
}

function noQuorum({ host }: HostConfig): Problem {
  const message = `Cannot read the cluster register on ${host}: no majority of its acceptors answers. See Get-ClusterQuorum.`;
  return temporaryProblem('NoQuorum', message);
}

/** Updates the list of hosts from the register. Throws the Problems of HostList; the next poll may succeed. */
export async function learnHosts(options: HostListWatchOptions): Promise<void> {
  const { config, register, hostList, onSeen, keys: ownKeys } = options;
  const peeked = await register.peek(scaledTimeout(PEEK_TIMEOUT_MS));
  if (peeked === undefined) return await learnVotingHosts(options);
  onSeen?.(peeked.document);
  // A node also gets this from its cluster service, several times a second.
  if (isEvicted(peeked.document, config.host)) return hostList.evictedByRegister();
  const known = config.hosts.map((host) => ({ ...host, addresses: addressesOf(config, host.name) }));
  const { add, remove, keys } = hostsToLearn(peeked.document, known, config.host, hostList.addedOver);
  // All changes are queued synchronously, so that no command's request can come between them.
  const changes = remove.map((host) => hostList.remove({ host }));
  const past = hostList.pastIn(peeked.document);
  const etcd = etcdAmong(peeked.document.votes?.places ?? [])?.etcd;
  const witness = etcd && { witness: { etcd } };
  for (const { name, place } of add) {
    // Skip this host if it has moved: it publishes its address (edited-config.ts), which the register may still lack.
    if ((name === config.host && hostList.hasMoved) || past.includes(name)) continue;
    const before = known.find((host) => host.name === name);
    changes.push(hostList.add({ ...additionOf(peeked.document, name, place, before), ...witness }));
  }
  if (keys.length > 0) changes.push(hostList.saveKeys(new Map(keys.map(({ name, key }) => [name, key]))));
  await Promise.all(changes);
  await ownKeys?.look(peeked.document);
}

/**
 * The majority may need a vote that was added while this host was down. So the address of such a host is taken from any
 * one vote of the present set.
 */
async function learnVotingHosts({ config, register, hostList }: HostListWatchOptions): Promise<void> {
  const { acceptors = [], places = [] } = register;
  const voting = places.filter(({ kind }) => kind === 'host' || kind === 'process');
  const unknown = voting.filter(({ name }) => config.hosts.every((host) => host.name !== name));
  if (unknown.length === 0) return;
  const replies = await Promise.allSettled(acceptors.map((acceptor) => acceptor.peek()));
  const [document] = replies
    .flatMap((reply) => (reply.status === 'fulfilled' ? (reply.value.accepted ?? []) : []))
    .map(({ value }) => parseRegisterValue(value).document)
    .sort((one, other) => other.version - one.version);
  if (document === undefined) return;
  for (const { name } of unknown) {
    const place = member(document.places ?? {}, name);
    if (place !== undefined) await hostList.add(additionOf(document, name, place));
  }
}

function additionOf(document: RegisterDocument, name: string, place: HostPlace, before?: KnownHost): AddHostRequest {
  const { address, clusterPort, key } = place;
  // The host may have got copies and addresses since it was added, and every host was notified of those.
  const copyPorts = { ...before?.copyPorts, ...withPorts(document, place).copyPorts };
  const addresses = { ...before?.addresses, ...place.addresses };
  const where = { name, address, clusterPort, copyPorts, roles: v.parse(rolesSchema, place.roles) };
  return { entry: key === undefined ? where : { ...where, key }, addresses, version: document.version };
}
