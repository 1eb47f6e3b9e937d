/**
 * `holdfast join TOKEN`: this machine becomes a node of a cluster that runs, in one command. It makes its own keys,
 * gets certificates for them, writes its folder, starts its service, and is added. Interrupted, the same command goes
 * on.
 */
import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { hostname } from 'node:os';
import { resolve } from 'node:path';
import { isProblem } from '../../base/problem.ts';
import { isLoopback } from '../../cluster/addresses/moving-address.ts';
import { type JoinToken, parseJoinToken } from '../../cluster/joining/join-token.ts';
import { isLinkLocal, parseIpAddress } from '../../cluster/networks/ip-address.ts';
import { type HostConfig, hostEntry, loadConfig } from '../../host/config/config.ts';
import { SERVICE_DATA_FOLDER } from '../../host/config/default-data-folder.ts';
import { PROGRAM_NAME } from '../../host/config/own-name.ts';
import { lockFolder } from '../../host/disk/folder-lock.ts';
import { removeFolder } from '../../host/disk/folders.ts';
import { cardAddresses } from '../../host/network/network-cards.ts';
import { machineClock } from '../../host/process/machine.ts';
import {
  addedSchema,
  type CertifiedHost,
  certifiedSchema,
  type JoinPlan,
  type JoinRequest,
  joinLimits,
  planSchema,
} from '../../node/joining/join-protocol.ts';
import { greetAt } from '../../node/joining/reach-newcomer.ts';
import { askCluster, ownAddress } from './ask-cluster.ts';
import { fillJoinFolder, forgetKeys, isBegun, type JoinKeys, joinedHost, keysFor, noteKeys } from './join-folder.ts';
import { startService } from './start-service.ts';
import { invalid, parseWords, type Values } from './words.ts';

const usage = 'holdfast join TOKEN [--data DIR] [--name NAME] [--address ADDRESS] [--network NETWORK=ADDRESS …]';
const GREETING_BYTES = 16;
const MAX_CARDS = 64;

const optionsOf = {
  data: { type: 'string' },
  name: { type: 'string' },
  address: { type: 'string' },
  network: { type: 'string', multiple: true },
} as const;

type Print = (line: string) => void;
/** What the machine says of itself. */
type Self = Pick<JoinRequest, 'name' | 'machineName' | 'address' | 'networks' | 'cards'>;

/** Ends when the machine is a node and the system's service runs it, or else with the host that it has started. */
export async function runJoin(words: readonly string[], print: Print): Promise<void> {
  const { values, positionals } = parseWords(words, usage, optionsOf, []);
  // A line that was wrapped when it was copied comes as several words.
  const token = parseJoinToken(positionals.join(''));
  const dataFolder = resolve(folderFrom(values['data']));
  const keys = await keysFor(dataFolder);
  const begun = joinedHost(dataFolder);
  const self = begun === undefined ? await describeSelf(values, token) : selfIn(begun);
  const joining = { token, dataFolder, keys, self, print };
  if (begun === undefined) await makeFolderOfHost(joining);
  const service = await startService(dataFolder);
  try {
    await Promise.race([becomeNode(joining), service.failed]);
  } catch (error) {
    // Its vote may count already. So the system's service runs on, where the same command can go on later.
    if (service.isBelow || !isProblem(error) || !error.temporary) await service.stop();
    throw error;
  }
  if (service.isBelow)
    print(`It runs until this command is stopped. Later start it with: ${PROGRAM_NAME} host --data ${dataFolder}`);
  await service.ended;
}

function folderFrom(given: unknown): string {
  const folder = given ?? (existsSync(SERVICE_DATA_FOLDER) ? SERVICE_DATA_FOLDER : undefined);
  if (typeof folder === 'string' && folder !== '') return folder;
  throw invalid('--data is missing; it names a new folder for the data of this machine', usage);
}

async function describeSelf(values: Values, token: JoinToken): Promise<Self> {
  const { name, address, network = [] } = values as { name?: string; address?: string; network?: readonly string[] };
  const networks = network.map((each) => {
    const [called = '', there = ''] = each.split('=');
    if (called === '' || there === '') throw invalid(`--network ${each} is not NETWORK=ADDRESS`, usage);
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

/** Of a folder that was made before the command was interrupted. */
function selfIn(config: HostConfig): Self {
  const { name, address } = hostEntry(config, config.host);
  const networks = (config.networks ?? []).flatMap((network) => {
    const there = network.addresses[name];
    return there === undefined ? [] : [[network.name, there] as const];
  });
  return { name, machineName: name, address, networks: Object.fromEntries(networks), cards: [] };
}

/** Nobody else reaches it, or it is another one tomorrow. */
function isOwnOnly(address: string): boolean {
  const ip = parseIpAddress(address);
  return ip === undefined || isLoopback(ip) || isLinkLocal(ip);
}

interface Joining {
  readonly token: JoinToken;
  readonly dataFolder: string;
  readonly keys: JoinKeys;
  readonly self: Self;
  readonly print: Print;
}

/** A refusal leaves nothing behind; after a silence the same keys are used again. */
async function makeFolderOfHost(joining: Joining): Promise<void> {
  const { token, dataFolder, print } = joining;
  const request = requestOf(joining);
  const plan = await askCluster(token, { method: 'plan', request, answer: planSchema, timeoutMs: joinLimits.answerMs });
  print(`This machine becomes ${plan.name}, at ${placesIn(plan).join(' and ')}`);
  const isNew = !existsSync(dataFolder);
  const lock = lockFolder(dataFolder);
  try {
    await fillJoinFolder(dataFolder, joining.keys, await certified(joining, plan));
  } catch (error) {
    if (isProblem(error) && !error.temporary) forgetKeys(dataFolder);
    if (isNew && !isBegun(dataFolder)) removeFolder(dataFolder);
    throw error;
  } finally {
    lock.release();
  }
  print(`Its data is in ${dataFolder}`);
}

async function certified({ token, dataFolder, ...joining }: Joining, plan: JoinPlan): Promise<CertifiedHost> {
  const request = requestOf({ token, dataFolder, ...joining });
  const stopGreeting = await greetAt(placesIn(plan), plan.clusterPort, request.greeting);
  try {
    noteKeys(dataFolder, joining.keys);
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

async function becomeNode(joining: Joining): Promise<void> {
  const { token, dataFolder, print } = joining;
  const question = {
    method: 'add',
    request: requestOf(joining),
    answer: addedSchema,
    timeoutMs: joinLimits.guestMs,
  } as const;
  const { storageGroups } = await askCluster(token, question, print);
  const { host } = loadConfig(dataFolder);
  forgetKeys(dataFolder);
  print('It has no copy of the mail yet. This gives it one, where you give commands to the cluster:');
  for (const group of storageGroups) print(`  holdfast Enable-StorageGroupCopy '${group}' -StandbyMachine ${host}`);
}
