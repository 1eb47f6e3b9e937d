/**
 * Serves machines that have no certificate yet. With a token a machine gets one, and becomes a node as by
 * Add-ClusterNode. A join that cannot work is refused before the token is claimed or anything changes: a name or
 * address that is taken, an address that this host cannot reach, or votes that would not make a majority.
 *
 * Callers are unauthenticated, so their number and time are limited, and they are served one at a time.
 */

import * as v from 'valibot';
import { nodesOf } from '../../admin/cluster/quorum.ts';
import { nextPlaces, nextWitness } from '../../admin/cluster-nodes.ts';
import type { AcceptorReport, AdminContext } from '../../admin/context.ts';
import { joinTokenId, openAuthority } from '../../admin/security/sealed-authority.ts';
import { BoundedMutex } from '../../base/async/mutex.ts';
import { scaledMs } from '../../base/async/timeout-scale.ts';
import { type Clock, sleep } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { isProblem, Problem, temporaryProblem } from '../../base/problem.ts';
import type { Channel } from '../../base/wire/network.ts';
import { Rpc, type RpcHandler } from '../../base/wire/rpc.ts';
import { addressOwners } from '../../cluster/addresses/address-owners.ts';
import { claimJoinRecord, finishJoinRecord, usableRecord } from '../../cluster/join/join-records.ts';
import { type NewcomerPlace, placeOfNewcomer } from '../../cluster/join/newcomer.ts';
import { beginReplacement } from '../../cluster/placement/node-replacement.ts';
import type { NodeChange } from '../../cluster/quorum/choose-votes.ts';
import type { JoinRecord } from '../../cluster/register/document-records.ts';
import { provenKey } from '../../platform/certificates/certificates.ts';
import { hostFiles } from '../../platform/config/cluster-files.ts';
import { type HostConfig, hostNameSchema, parseConfig, rolesSchema } from '../../platform/config/config.ts';
import { textWithoutHost } from '../../platform/config/config-edit.ts';
import { hostEntry } from '../../platform/config/config-lookups.ts';
import { portsOf } from '../../platform/network/channels/endpoints.ts';
import { furtherWebPorts } from '../../settings/switched-protocols.ts';
import type { CommandSource } from '../command-source.ts';
import { type NewNode, nodeConfiguration } from '../formation/make-node.ts';
import { withEtcd } from '../formation/reach-etcd.ts';
import { addressesOf } from '../host-config/config-edits.ts';
import { certifyHost } from './certify-host.ts';
import { clusterAuthority } from './cluster-authority.ts';
import {
  JOIN_PROGRESS_NOTICE,
  type JoinPlan,
  type JoinRequest,
  joinLimits,
  joinRequestSchema,
} from './join-protocol.ts';
import { mustReach } from './reachability-check.ts';

export interface JoinListenerOptions {
  readonly config: HostConfig;
  readonly dataFolder: string;
  readonly context: (reportProgress: (line: string) => void) => AdminContext;
  /** Runs an administrator's command. */
  readonly command: (body: Buffer, way: CommandSource, reportProgress: (line: string) => void) => Promise<unknown>;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** A machine that has presented a valid token. */
interface Guest {
  readonly request: JoinRequest;
  readonly id: string;
  readonly secret: Buffer;
  readonly record: JoinRecord;
  /** The key of the certificate that it has or will get. */
  readonly key: string;
}

const FAULTS_OF_VOTES: ReadonlySet<string> = new Set([
  'NoQuorum',
  'OutcomeUnknown',
  'VotesChanged',
  'VotesNotMoved',
  'AcceptorOutbid',
]);

export class JoinListener {
  readonly #options: JoinListenerOptions;
  /** Serving one request at a time slows down the guessing of secrets. */
  readonly #questions = new BoundedMutex('the listener for new machines', joinLimits.guests);
  readonly #changes = new BoundedMutex('the listener for new machines', joinLimits.guests);
  #guests = 0;

  constructor(options: JoinListenerOptions) {
    this.#options = options;
  }

  accept(channel: Channel): void {
    const { clock, logger } = this.#options;
    if (this.#guests >= joinLimits.guests) return channel.close('too many machines join at once');
    this.#guests += 1;
    let end = clock.after(scaledMs(clock, joinLimits.strangerMs), () => channel.close('no token was shown'));
    const onKnown = (): void => {
      end();
      end = clock.after(scaledMs(clock, joinLimits.guestMs), () => channel.close('it takes too long'));
    };
    const rpc: Rpc = new Rpc(channel, {
      clock,
      handlers: this.#handlers(onKnown, (line) => rpc.notify(JOIN_PROGRESS_NOTICE, Buffer.from(line))),
      onClose: () => {
        end();
        this.#guests -= 1;
      },
      onInternalError: (method, error) => logger.error({ method, reason: String(error) }, 'a machine cannot join'),
    });
  }

  #handlers(onKnown: () => void, reportProgress: (line: string) => void): Readonly<Record<string, RpcHandler>> {
    const answering =
      (answer: (guest: Guest, context: AdminContext) => Promise<object>): RpcHandler =>
      async (body) => {
        // Each step gets its own context, to see the register as the previous guest left it.
        const context = (): AdminContext => this.#options.context(reportProgress);
        const guest = await this.#questions.run(() => this.#identify(body, context()));
        onKnown();
        return Buffer.from(JSON.stringify(await this.#changes.run(() => answer(guest, context()))));
      };
    return {
      welcome: () => Buffer.from(JSON.stringify(this.#welcome())),
      plan: answering((guest, context) => this.#plan(guest, context)),
      certify: answering((guest, context) => this.#certify(guest, context)),
      add: answering((guest, context) => this.#withRetries(() => this.#add(guest, context, reportProgress), context)),
    };
  }

  /**
   * Retries a step while the votes fail. If a node is down every remaining vote is needed, and a starting host competes
   * for them. A join that gave up halfway would stop a machine whose vote may already count.
   */
  async #withRetries<T>(step: () => Promise<T>, context: AdminContext): Promise<T> {
    for (let tries = 1; ; tries++) {
      try {
        return await step();
      } catch (error) {
        if (!isProblem(error) || !FAULTS_OF_VOTES.has(error.code) || tries === joinLimits.tries) throw error;
        this.#options.logger.warn({ reason: error.message }, 'a step of a join is tried again');
        context.reportProgress('The votes did not agree. Retrying');
        await sleep(this.#options.clock, joinLimits.pauseMs);
      }
    }
  }

  #welcome(): object {
    const { config, dataFolder } = this.#options;
    const { certificate: authority } = clusterAuthority(dataFolder);
    return { cluster: config.cluster.name, host: config.host, authority };
  }

  /** Problem('RequestInvalid' | 'ProofInvalid' | 'TokenUnknown' | 'TokenUsed' | 'ClockApart') */
  async #identify(body: Buffer, context: AdminContext): Promise<Guest> {
    const request = parseRequest(body);
    const { key } = await provenKey(request.proofs.host);
    const secret = Buffer.from(request.secret, 'hex');
    const id = joinTokenId(secret);
    const nowMs = this.#options.clock.wallMs();
    const record = usableRecord(await context.register(), id, nowMs, key);
    refuseClock(request.wallMs - nowMs, this.#options.config.host);
    return { request, id, secret, record, key };
  }

  async #plan(guest: Guest, context: AdminContext): Promise<JoinPlan> {
    const displaced = this.#displacedBy(guest);
    if (displaced !== undefined && guest.record.claimedBy === undefined) await mustBeDown(context, displaced);
    const known = this.#configWithout(displaced);
    refuseKnown(guest, known);
    const place = placeOf(guest, known);
    const { kind, replaces } = guest.record;
    const acceptors = await context.acceptorReports();
    const etcd = acceptors[0]?.etcd;
    const change = { joining: place.name, leaving: replaces };
    if (kind !== 'witness') await mustHaveMajority(context, acceptors, change, kind === 'with-copies');
    else if (etcd !== undefined)
      throw new Problem(
        'WitnessNotNeeded',
        'Cannot join as a witness: the register is in etcd, which needs none. Use a token without -Witness.',
      );
    const config = nodeConfiguration(known, { ...place, ...rolesOf(guest) });
    const document = await context.register();
    const owners = addressOwners(document).map(([, owner]) => owner);
    const movesAddress = kind !== 'witness' && owners.some((each) => each.addresses?.length && !each.addressCommand);
    return {
      ...place,
      clusterPort: hostEntry(config, place.name).clusterPort,
      kind,
      ports: [...portsOf(config), ...furtherWebPorts(config.clients, document)],
      usesPort443: document.selfService?.usesPort443,
      movesAddress,
      etcd,
      takeoverMs: document.takeoverMs,
    };
  }

  /** The node that the machine replaces, if it takes that node's name or an address. The two cannot both be members. */
  #displacedBy(guest: Guest): string | undefined {
    const { config } = this.#options;
    const old = config.hosts.find(({ name, key }) => name === guest.record.replaces && key !== guest.key);
    if (old === undefined) return undefined;
    const { name, address, addresses } = placeOf(guest, this.#configWithout(old.name));
    const taken = [old.address, ...Object.values(addressesOf(config, old.name))];
    const takesAddress = [address, ...Object.values(addresses)].some((each) => taken.includes(each));
    return takesAddress || name.toLowerCase() === old.name.toLowerCase() ? old.name : undefined;
  }

  #configWithout(host: string | undefined): HostConfig {
    const { config, dataFolder } = this.#options;
    if (host === undefined) return config;
    const path = hostFiles.config(dataFolder);
    return parseConfig(textWithoutHost(JSON.stringify(config), path, host, undefined), path);
  }

  /** Runs commands for the machine, so that the audit log has them. */
  #runnerFor({ name, address }: NewcomerPlace, reportProgress: (line: string) => void): Run {
    const way = { from: `${name}, which joins`, source: 'Join', address } as const;
    return (command, parameters, onProgress = reportProgress) =>
      this.#options.command(Buffer.from(JSON.stringify({ command, parameters })), way, onProgress);
  }

  async #certify(guest: Guest, context: AdminContext): Promise<object> {
    const { config, dataFolder, clock, logger } = this.#options;
    const { name, address, addresses, clusterPort, etcd } = await this.#plan(guest, context);
    const node = { name, address, addresses, ...rolesOf(guest) };
    const key = openAuthority(guest.secret, guest.record.authority);
    if (key === undefined) throw joined(name);
    await mustReach(node, clusterPort, guest.request.greeting, config);
    await this.#claim(guest, name, context);
    const displaced = this.#displacedBy(guest);
    if (displaced !== undefined) {
      // The record keeps the list of the old node's copies.
      await context.changeRegister((document) => beginReplacement(document, displaced, name));
      await this.#runnerFor(node, () => undefined)('Remove-ClusterNode', { Identity: displaced });
    }
    logger.warn({ host: name, address, by: config.host }, 'a machine gets a certificate of this cluster');
    const { certificate } = clusterAuthority(dataFolder);
    const owners = addressOwners(await context.register());
    const moving = owners.flatMap(([, { addresses = [] }]) => addresses).map((each) => each.replace(/\/.*$/, ''));
    return await certifyHost({
      known: { config: withEtcd(config, etcd), dataFolder },
      authority: { certificate, key },
      node,
      administers: guest.record.kind === 'with-copies',
      proofs: guest.request.proofs,
      addresses: moving,
      nowMs: clock.wallMs(),
    });
  }

  /** Claims the token for this machine. Problem('TokenUsed') if another machine has claimed it. */
  async #claim({ id, key }: Guest, host: string, context: AdminContext): Promise<void> {
    await context.changeRegister((document) => claimJoinRecord(document, id, { host, key }));
    usableRecord(await context.register(), id, this.#options.clock.wallMs(), key);
  }

  async #add(guest: Guest, context: AdminContext, reportProgress: (line: string) => void): Promise<object> {
    const place = placeOf(guest, this.#options.config);
    await this.#claim(guest, place.name, context);
    const NetworkAddresses = Object.entries(place.addresses).map(([network, there]) => `${network}=${there}`);
    const { kind, replaces, roles } = guest.record;
    const replacing = replaces !== undefined && { Replace: replaces, Roles: roles };
    const parameters = { Identity: place.name, Address: place.address, NetworkAddresses, ...replacing };
    const run = this.#runnerFor(place, reportProgress);
    const finish = () => context.changeRegister((document) => finishJoinRecord(document, guest.id));
    // A witness must never read a register in which its own token opens the authority's key.
    if (kind === 'witness') await finish();
    await (kind === 'witness' ? addWitness(context, run, parameters) : run('Add-ClusterNode', parameters));
    await finish();
    const { clusteredMailboxServers } = await context.register();
    const storageGroups = Object.entries(clusteredMailboxServers).flatMap(([server, record]) =>
      record.storageGroups.map((group) => `${server}\\${group}`),
    );
    return { storageGroups, kind, replaces };
  }
}

type Run = (command: string, parameters: object, onProgress?: (line: string) => void) => Promise<unknown>;

function rolesOf({ record: { kind, roles } }: Guest): Pick<NewNode, 'roles' | 'isWitness'> {
  if (kind === 'witness') return { roles: ['witness'], isWitness: true };
  return roles === undefined ? {} : { roles: v.parse(rolesSchema, roles) };
}

/** Refuses to issue a certificate in the name of an existing host. Problem('NodeExists' | 'NameMissing') */
function refuseKnown({ request, record, key }: Guest, { hosts }: HostConfig): void {
  const name = nameOf(request, record);
  const present = hosts.find((host) => host.name.toLowerCase() === name.toLowerCase());
  const isItself = record.claimedBy?.key === key && record.claimedBy.host === name;
  if (present !== undefined && !isItself && present.key !== key) throw exists(name, present);
}

/** Problem('NameMissing'), and the Problems of placeOfNewcomer about the machine's addresses. */
function placeOf({ request, record }: Guest, config: HostConfig): NewcomerPlace {
  const hosts = config.hosts.map((host) => ({ ...host, isNode: host.roles.includes('mailbox') }));
  const newcomer = { ...request, name: nameOf(request, record), isNode: record.kind !== 'witness' };
  return placeOfNewcomer(newcomer, { networks: config.networks, hosts });
}

/** Problem('NodeExists') */
async function mustBeDown(context: AdminContext, old: string): Promise<void> {
  if ((await context.hostReports()).some(({ host, reachable }) => host === old && reachable)) {
    const next = 'Give another name and address with --name and --address, or switch it off';
    throw new Problem('NodeExists', `Cannot take the name or address of ${old}: it is running. ${next}.`);
  }
}

/** A host must be known before it can be named the witness. With an odd number of nodes it does not vote yet. */
async function addWitness(context: AdminContext, run: Run, place: { readonly Identity: string }): Promise<void> {
  const host = { ...place, Roles: ['witness'] };
  await run('Add-ClusterNode', host);
  await run('Add-ClusterNode', { ...host, WitnessHost: place.Identity }, () => undefined);
  const votes = await context.acceptorReports();
  const voting = nodesOf(votes).length;
  if (voting > 0 && voting % 2 === 0 && !votes.some(({ name }) => name === place.Identity))
    await run('Set-ClusterQuorum', { WitnessHost: place.Identity });
}

function parseRequest(body: Buffer): JoinRequest {
  try {
    return v.parse(joinRequestSchema, JSON.parse(body.toString('utf8')));
  } catch (error) {
    throw new Problem('RequestInvalid', 'Cannot let this machine join: it runs another version. Install the same.', {
      cause: error,
    });
  }
}

function refuseClock(aheadMs: number, host: string): void {
  if (Math.abs(aheadMs) <= joinLimits.clockDifferenceMs) return;
  const minutes = Math.round(Math.abs(aheadMs) / 60_000);
  throw new Problem(
    'ClockApart',
    `Cannot join: the clock of this machine is ${minutes} minutes ${aheadMs > 0 ? 'ahead of' : 'behind'} that of ${host}. Correct the wrong one, and synchronize it with a time server (NTP); then run the command again.`,
  );
}

/** The joining host's name: from the token, else from --name, else the machine's own name without its domain. */
function nameOf({ name, machineName }: JoinRequest, { host }: JoinRecord): string {
  if (host !== undefined && name !== undefined && host !== name) {
    throw new Problem('NameDiffers', `Cannot join as ${name}: this token is for ${host}. Leave --name out.`);
  }
  const found = host ?? name ?? machineName.replace(/\..*$/, '');
  if (found !== 'localhost' && v.is(hostNameSchema, found)) return found;
  throw new Problem(
    'NameMissing',
    `Cannot join as ${JSON.stringify(found)}: that is not a valid host name. Give one with --name: letters, digits and hyphens.`,
  );
}

/**
 * Checks, before anything is changed, that the votes can form a majority after the join. Problem('QuorumInvalid'), or
 * Problem('WitnessMissing') for a machine that may wait.
 */
async function mustHaveMajority(
  context: AdminContext,
  acceptors: readonly AcceptorReport[],
  change: NodeChange,
  mayWait: boolean,
): Promise<void> {
  const { joining: name } = change;
  const next = await nextWitness(context, {}, acceptors);
  try {
    await nextPlaces(context, acceptors, change, next);
  } catch (error) {
    if (!isProblem(error, 'QuorumInvalid')) throw error;
    if (mayWait && next.witness === undefined) {
      const state =
        'two nodes need a witness. Run its join command on a third machine; New-ClusterToken -Witness prints one';
      throw temporaryProblem('WitnessMissing', `Cannot join as ${name} yet: ${state}.`);
    }
    const then = 'Join a witness first (New-ClusterToken -Witness), then run the command again.';
    throw new Problem(error.code, `Cannot join as ${name}: ${error.message} ${then}`, { cause: error });
  }
}

function exists(name: string, { address, roles }: HostConfig['hosts'][number]): Problem {
  const ifLost = roles.includes('mailbox')
    ? `use a token of New-ClusterToken -Replace ${name}`
    : 'evict it first with Remove-ClusterNode';
  return new Problem(
    'NodeExists',
    `Cannot join as ${name}: a host of this name is at ${address}. Give another name with --name; if that one is lost, ${ifLost}.`,
  );
}

function joined(name: string): Problem {
  return new Problem(
    'TokenUsed',
    `Cannot join with this token: ${name} is a node already. Start it with holdfast host, or create a new token with New-ClusterToken.`,
  );
}
