/**
 * `holdfast join TOKEN` adds this machine to a running cluster. It generates keys, obtains certificates, writes its
 * folder, starts its service, and becomes a node. After an interruption, the same command resumes.
 */

import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { hostname } from 'node:os';
import { retry } from '../../base/async/retry.ts';
import { isProblem, Problem } from '../../base/problem.ts';
import { type JoinToken, parseJoinToken } from '../../cluster/join/join-token.ts';
import type { EtcdSettings } from '../../cluster/register/etcd-settings.ts';
import { timeoutScale } from '../../cluster/timing.ts';
import { checkEtcd } from '../../integrations/etcd/check-etcd.ts';
import { type HostConfig, loadConfig } from '../../platform/config/config.ts';
import { hostEntry } from '../../platform/config/config-lookups.ts';
import { readTakeoverNote, UNKNOWN_TAKEOVER_MS, writeTakeoverNote } from '../../platform/config/takeover-note.ts';
import { lockFolder } from '../../platform/disk/folder-lock.ts';
import { removeFolder } from '../../platform/disk/folders.ts';
import { cardAddresses } from '../../platform/network/network-cards.ts';
import { machineClock } from '../../platform/process/machine.ts';
import { setTimeoutScale } from '../../platform/process/timeout-scale.ts';
import { writePort443Note } from '../../service/formation/form-cluster.ts';
import { holdsState } from '../../service/host-config/host-list.ts';
import {
  type AddedHost,
  addedSchema,
  type CertifiedHost,
  certifiedSchema,
  type JoinPlan,
  type JoinRequest,
  joinLimits,
  planSchema,
} from '../../service/join/join-protocol.ts';
import { greetAt } from '../../service/join/reachability-check.ts';
import { parseArguments, usageError, type Values } from './arguments.ts';
import { askCluster, ownAddress } from './join-client.ts';
import { awaitReplacement, takeCopies, testFailovers } from './join-copies.ts';
import { fillJoinFolder, forgetKeys, isBegun, type JoinKeys, joinedHost, keysFor, saveKeys } from './join-folder.ts';
import { useLocalFilter } from './local-filter.ts';
import { warnIfSlow } from './machine-speed.ts';
import { OwnCluster, type Print, repeatDuringOutage } from './own-cluster.ts';
import { obstaclesTo, refuseObstacles } from './preflight-checks.ts';
import { isOwnOnly } from './setup-answers.ts';
import { dataFolderFrom, isSystemService, keepRunning, startService } from './start-service.ts';

const usage = 'holdfast join TOKEN [--data DIR] [--name NAME] [--address ADDRESS] [--network NETWORK=ADDRESS …]';
const GREETING_BYTES = 16;
const MAX_CARDS = 64;

const optionsOf = {
  data: { type: 'string' },
  name: { type: 'string' },
  address: { type: 'string' },
  network: { type: 'string', multiple: true },
} as const;

type Self = Pick<JoinRequest, 'name' | 'machineName' | 'address' | 'networks' | 'cards'>;

/**
 * Resolves when the machine is a node and the system's service runs it. Otherwise it runs as long as the host that it
 * has started.
 */
export async function runJoin(words: readonly string[], print: Print): Promise<void> {
  const { values, positionals } = parseArguments(words, usage, optionsOf, []);
  // A token that was wrapped when it was copied arrives as several arguments.
  const token = parseJoinToken(positionals.join(''));
  const dataFolder = dataFolderFrom(values['data'], usage);
  setTimeoutScale(() => timeoutScale(readTakeoverNote(dataFolder) ?? UNKNOWN_TAKEOVER_MS));
  const keys = await keysFor(dataFolder);
  const begun = joinedHost(dataFolder);
  const self = begun === undefined ? await describeSelf(values, token) : selfIn(begun);
  const joining = { token, dataFolder, keys, self, print };
  const movesAddress = begun === undefined ? await makeFolderOfHost(joining) : await movesAddressOf(joining);
  const service = await startService(dataFolder, movesAddress);
  const cluster = new OwnCluster(dataFolder);
  // Once the host has a vote or a copy, stopping it could cost the quorum.
  const mayBeNeeded = (): boolean => holdsState(dataFolder);
  const becomeHost = async (): Promise<void> => {
    const added =
      keys.added ??
      (await beAdded(joining).catch(async (error: unknown) => {
        if (isProblem(error) && !error.temporary && !mayBeNeeded()) await service.stop();
        throw error;
      }));
    saveKeys(dataFolder, { ...keys, added });
    await finish(joining, added, cluster);
  };
  await keepRunning(service, becomeHost, print, mayBeNeeded).finally(() => cluster.close());
}

async function describeSelf(values: Values, token: JoinToken): Promise<Self> {
  const { name, address, network = [] } = values as { name?: string; address?: string; network?: readonly string[] };
  const networks = network.map((each) => {
    const [called = '', there = ''] = each.split('=');
    if (called === '' || there === '') throw usageError(`--network ${each} is not NETWORK=ADDRESS`, usage);
    return [called, there] as const;
  });
  const cards = cardAddresses().filter((card) => !isOwnOnly(card.address));
  return {
    ...(name === undefined ? {} : { name }),
    ...(address === undefined ? {} : { address }),
    machineName: hostname(),
    networks: Object.fromEntries(networks),
    cards: [...new Set([await ownAddress(token), ...cards.map((card) => card.address)])].slice(0, MAX_CARDS),
  };
}

/** For a folder that an interrupted run has already created. */
function selfIn(config: HostConfig): Self {
  const { name, address } = hostEntry(config, config.host);
  const networks = (config.networks ?? []).flatMap((network) => {
    const there = network.addresses[name];
    return there === undefined ? [] : [[network.name, there] as const];
  });
  return { name, machineName: name, address, networks: Object.fromEntries(networks), cards: [] };
}

interface Joining {
  readonly token: JoinToken;
  readonly dataFolder: string;
  readonly keys: JoinKeys;
  readonly self: Self;
  readonly print: Print;
}

function askForPlan(joining: Joining): Promise<JoinPlan> {
  const question = { method: 'plan', answer: planSchema, timeoutMs: joinLimits.answerMs } as const;
  return askCluster(joining.token, { ...question, request: requestOf(joining) });
}

/**
 * The join commands of the witness and the second node may be run in any order, so this waits for the witness. The
 * token's lifetime of an hour bounds the wait.
 */
async function planWithWitness(joining: Joining): Promise<JoinPlan> {
  const attempt = (): Promise<JoinPlan> => askForPlan(joining);
  return await retry(machineClock, attempt, (error, retries) => {
    if (!isProblem(error, 'WitnessMissing')) return undefined;
    if (retries === 0) joining.print('Waiting for the witness: run its join command on the third machine');
    return joinLimits.pauseMs;
  });
}

/** Only a systemd service must be given the right to move addresses before it starts. */
async function movesAddressOf(joining: Joining): Promise<boolean> {
  if (joining.keys.added !== undefined) return false;
  return isSystemService(joining.dataFolder) && (await askForPlan(joining)).movesAddress === true;
}

/** A plain node may join with a port in use: its front ends try again until it is free. Problem('MachineUnfit') */
async function checkMachine({ dataFolder, print }: Joining, plan: JoinPlan): Promise<void> {
  const { name, address, kind, ports = [], movesAddress = false } = plan;
  const obstacles = await obstaclesTo({ dataFolder, address, ports, movesAddress });
  if (kind !== undefined) refuseObstacles(`Cannot join as ${name}`, obstacles);
  if (plan.etcd !== undefined) await mustReachEtcd(name, plan.etcd);
  for (const obstacle of obstacles) print(`Warning: ${obstacle}`);
  if (obstacles.length === 0) await warnIfSlow(dataFolder, plan.takeoverMs, print);
}

/** The administrator must copy etcd's credential files to this machine. Problem('MachineUnfit') */
async function mustReachEtcd(name: string, etcd: EtcdSettings): Promise<void> {
  try {
    await checkEtcd(etcd, etcd.endpoints.length);
  } catch (error) {
    if (!isProblem(error)) throw error;
    throw new Problem(
      'MachineUnfit',
      `Cannot join as ${name}: the register is in etcd. ${error.message} Nothing was changed.`,
    );
  }
}

/**
 * A refusal leaves nothing behind. If there was no response, the next run reuses the same keys. Returns whether the
 * host will move a floating address.
 */
async function makeFolderOfHost(joining: Joining): Promise<boolean> {
  const { dataFolder, print } = joining;
  const plan = await planWithWitness(joining);
  await checkMachine(joining, plan);
  print(`This machine becomes ${plan.name}, at ${placesIn(plan).join(' and ')}`);
  const isNew = !existsSync(dataFolder);
  const lock = lockFolder(dataFolder);
  try {
    const host = await certified(joining, plan);
    writeTakeoverNote(dataFolder, plan.takeoverMs);
    if (plan.usesPort443) writePort443Note(dataFolder);
    await fillJoinFolder(dataFolder, joining.keys, host);
  } catch (error) {
    if (isProblem(error) && !error.temporary) forgetKeys(dataFolder);
    if (isNew && !isBegun(dataFolder)) removeFolder(dataFolder);
    throw error;
  } finally {
    lock.release();
  }
  print(`Its data is in ${dataFolder}`);
  return plan.movesAddress === true;
}

async function certified({ token, dataFolder, ...joining }: Joining, plan: JoinPlan): Promise<CertifiedHost> {
  const request = requestOf({ token, dataFolder, ...joining });
  const stopGreeting = await greetAt(placesIn(plan), plan.clusterPort, request.greeting);
  try {
    saveKeys(dataFolder, joining.keys);
    const question = { method: 'certify', request, answer: certifiedSchema, timeoutMs: joinLimits.answerMs } as const;
    return await askCluster(token, question);
  } finally {
    stopGreeting();
  }
}

function requestOf({ token, keys, self }: Joining): JoinRequest {
  return {
    ...self,
    secret: token.secret.toString('hex'),
    proofs: { host: keys.host.proof, clients: keys.clients.proof },
    wallMs: machineClock.wallMs(),
    greeting: randomBytes(GREETING_BYTES).toString('hex'),
  };
}

function placesIn({ address, addresses }: JoinPlan): readonly string[] {
  return [...new Set([address, ...Object.values(addresses)])];
}

function beAdded(joining: Joining): Promise<AddedHost> {
  const question = { method: 'add', answer: addedSchema, timeoutMs: joinLimits.guestMs } as const;
  const ask = () => askCluster(joining.token, { ...question, request: requestOf(joining) }, joining.print);
  return repeatDuringOutage(machineClock, ask, joining.print);
}

async function finish({ dataFolder, print }: Joining, added: AddedHost, cluster: OwnCluster): Promise<void> {
  const { storageGroups, kind, replaces } = added;
  const { host } = loadConfig(dataFolder);
  if (replaces !== undefined) await awaitReplacement(cluster, host, replaces, print);
  else if (kind === 'with-copies') await takeCopies(cluster, host, storageGroups, print);
  await useLocalFilter(cluster, dataFolder, print);
  if (kind === 'with-copies') await testFailovers(cluster, host, print);
  forgetKeys(dataFolder);
  if (replaces !== undefined) print(`${host} has replaced ${replaces}`);
  if (kind === 'witness') print(`${host} is the witness`);
  if (kind !== undefined) return;
  print('It has no copy of the mail yet. To add one, run this where you administer the cluster:');
  for (const group of storageGroups) print(`  holdfast Enable-StorageGroupCopy '${group}' -StandbyMachine ${host}`);
}
