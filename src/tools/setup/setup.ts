/**
 * `holdfast setup` makes an empty machine the first node of a cluster, and prints the join commands for a witness and a
 * second node. Every step is idempotent: a repeated run resumes, or only prints new join commands if setup is complete.
 */

import { existsSync } from 'node:fs';
import { createInterface } from 'node:readline/promises';
import { httpsOrigin } from '../../admin/internet/public-services.ts';
import { administratorPassword } from '../../admin/security/administrator-parameters.ts';
import { present } from '../../base/assert.ts';
import { Problem } from '../../base/problem.ts';
import { SECOND_MS } from '../../base/units.ts';
import { timeoutScale } from '../../cluster/timing.ts';
import { canonicalDomain } from '../../mail/address.ts';
import { hostFiles } from '../../platform/config/cluster-files.ts';
import { loadConfig } from '../../platform/config/config.ts';
import { dataOption, nearestDataFolder } from '../../platform/config/default-data-folder.ts';
import { readTakeoverNote, writeTakeoverNote } from '../../platform/config/takeover-note.ts';
import { portsOf } from '../../platform/network/channels/endpoints.ts';
import { addressError } from '../../platform/network/floating-addresses/address-checks.ts';
import { setTimeoutScale } from '../../platform/process/timeout-scale.ts';
import { configurationsOf } from '../../service/formation/cluster-specification.ts';
import { networkFindings } from '../../service/formation/form-cluster.ts';
import { ADVISED_PASSWORD_LENGTH, passwordLength } from '../../settings/account-policy.ts';
import { consolePortOf, furtherWebPorts, withOpenPorts } from '../../settings/switched-protocols.ts';
import { explainSystemError } from '../shell/error-line.ts';
import { readSecrets } from '../shell/secret-input.ts';
import { parseArguments, usageError, type Values } from './arguments.ts';
import { useLocalFilter } from './local-filter.ts';
import { warnIfSlow } from './machine-speed.ts';
import { OwnCluster, type Print } from './own-cluster.ts';
import { isClockUnsynchronised, obstaclesTo, refuseObstacles } from './preflight-checks.ts';
import {
  type Ask,
  floatingAddressesOf,
  gatherAnswers,
  type SetupAnswers,
  setupUsage,
  takeoverIn,
} from './setup-answers.ts';
import { endSetup, foreignFilesIn, formInPlace, savedAnswers, specificationOf } from './setup-folder.ts';
import { dataFolderFrom, keepRunning, startService } from './start-service.ts';

const flags = [
  'domain',
  'name',
  'admin',
  'alert-mail',
  'floating-address',
  'private-address',
  'address',
  'host',
  'data',
  'port',
  'takeover-time',
];

interface Passwords {
  readonly administrator: string;
  readonly mailbox: string;
}

/** Resolves when the system's service runs the host. Otherwise it runs as long as the host that it has started. */
export async function runSetup(words: readonly string[], print: Print): Promise<void> {
  const options = Object.fromEntries(flags.map((flag) => [flag, { type: 'string' } as const]));
  const { values, positionals } = parseArguments(words, setupUsage, options, []);
  if (positionals.length > 0) throw usageError('setup takes only flags', setupUsage);
  const dataFolder = dataFolderFrom(values['data'], setupUsage);
  const isFormed = existsSync(hostFiles.config(dataFolder));
  const wanted = takeoverIn(values);
  const answers = isFormed ? formedAnswers(dataFolder, values, print) : await newAnswers(dataFolder, values, print);
  const passwords = answers && (await readPasswords());
  if (!isFormed && answers !== undefined) {
    await formInPlace(dataFolder, answers).catch((error) => Promise.reject(explainSystemError('set up', error)));
    print(`This machine is ${answers.host}, at ${answers.address}. Its data is in ${dataFolder}`);
  }
  // The service and the commands below need a new takeover time before the register can have it.
  if (isFormed && wanted.takeoverMs !== undefined) writeTakeoverNote(dataFolder, wanted.takeoverMs);
  setTimeoutScale(() => timeoutScale(readTakeoverNote(dataFolder) ?? 0));
  const service = await startService(dataFolder, Boolean(answers?.floatingAddress));
  const cluster = new OwnCluster(dataFolder);
  const complete = async (): Promise<void> => {
    if (isFormed && wanted.takeoverMs !== undefined) await setTakeoverTime(cluster, wanted.takeoverMs);
    const isOnline = (rows: readonly Record<string, unknown>[]) => rows.every((row) => row['State'] === 'Online');
    await cluster.until('Get-ClusteredMailboxServerStatus', isOnline, 'the mail server is not Online');
    if (answers !== undefined && passwords !== undefined) {
      await configure(cluster, answers, passwords);
      for (const line of await whereItServes(cluster, answers, dataFolder)) print(line);
    }
    await useLocalFilter(cluster, dataFolder, print);
    endSetup(dataFolder);
    for (const line of await nextSteps(cluster, dataFolder)) print(line);
  };
  await keepRunning(service, complete, print).finally(() => cluster.close());
}

/** For a setup that is run again with a longer time, because the machine was too slow to finish it. */
async function setTakeoverTime(cluster: OwnCluster, takeoverMs: number): Promise<void> {
  const parameters = { TakeoverTime: `${takeoverMs / SECOND_MS}s` };
  await cluster.until('Set-Cluster', () => true, 'the takeover time cannot be set', parameters);
}

/** Undefined if the setup is complete. Problem('AlreadySetUp') if the given domain differs from the folder's. */
function formedAnswers(dataFolder: string, values: Values, print: Print): SetupAnswers | undefined {
  const { host, acceptedDomains } = loadConfig(dataFolder);
  const [first = ''] = acceptedDomains;
  const wanted = canonicalDomain(String(values['domain'] ?? first));
  if (!acceptedDomains.map(canonicalDomain).includes(wanted)) {
    const next = 'Add-AcceptedDomain adds a domain; to begin again, stop the service and empty that folder';
    throw new Problem('AlreadySetUp', `Cannot set up ${wanted}: ${dataFolder} has ${host} of ${first}. ${next}.`);
  }
  const answers = savedAnswers(dataFolder);
  print(
    answers
      ? `Continuing the setup of ${first} with the answers given earlier`
      : `${host} is already set up for ${first}`,
  );
  return answers;
}

/** Problem('MachineUnfit') */
async function newAnswers(dataFolder: string, values: Values, print: Print): Promise<SetupAnswers> {
  const answers = await gatherAnswers(values, process.stdin.isTTY ? askLine : undefined);
  const { host, address, privateAddress } = answers;
  const specification = specificationOf(answers);
  const configs = configurationsOf(dataFolder, specification, '');
  const addresses = floatingAddressesOf(answers);
  const strangers = foreignFilesIn(dataFolder).slice(0, 3).join(', ');
  const cluster = configs.flatMap((config) => config.hosts.map(({ clusterPort }) => clusterPort));
  const web = configs.flatMap(({ clients }) => furtherWebPorts(clients, { selfService: { usesPort443: true } }));
  const needs = { dataFolder, address, ports: [...cluster, ...configs.flatMap(portsOf), ...web], movesAddress: false };
  const obstacles = [
    strangers && `${dataFolder} is not empty (${strangers}). Give another folder with --data`,
    ...(await obstaclesTo(needs)),
    ...(privateAddress === '' ? [] : await obstaclesTo({ ...needs, address: privateAddress, ports: cluster })),
    await addressError({ host, addresses, command: null, present: [] }),
    ...networkFindings(specification).refused,
  ];
  refuseObstacles('Cannot set up this machine', [...new Set(obstacles.flatMap((each) => each || []))]);
  if (await isClockUnsynchronised()) print('Warning: the clock is not synchronised. Run: timedatectl set-ntp true');
  await warnIfSlow(dataFolder, answers.takeoverMs, print);
  return answers;
}

const askLine: Ask = async (question) => {
  const terminal = createInterface({ input: process.stdin, output: process.stderr });
  try {
    return await terminal.question(question);
  } catch (cause) {
    throw new Problem('Cancelled', 'Nothing was changed: the setup was cancelled.', { cause });
  } finally {
    terminal.close();
  }
};

/**
 * The console gets its own password, because a mailbox's is stored in every mail client.
 * Problem('PasswordUnfit' | 'SecretMissing' | …)
 */
async function readPasswords(): Promise<Passwords> {
  const names = ['Password for the console', 'Password of the mailbox'];
  const [administrator = '', mailbox = ''] = await readSecrets(names, process.stdin, (text) =>
    process.stderr.write(text),
  );
  const fault = administratorPassword.safeParse(administrator).error?.issues[0]?.message;
  const unfit = (state: string) => new Problem('PasswordUnfit', `Cannot use the password ${state}. Run setup again.`);
  if (fault !== undefined) throw unfit(`for the console: ${fault}`);
  if (passwordLength(mailbox) < ADVISED_PASSWORD_LENGTH)
    throw unfit(`of the mailbox: it has fewer than ${ADVISED_PASSWORD_LENGTH} characters`);
  return { administrator, mailbox };
}

async function configure(cluster: OwnCluster, answers: SetupAnswers, passwords: Passwords): Promise<void> {
  const { domain, name, admin } = answers;
  const user = localPartOf(admin);
  const isNone = async (command: string): Promise<boolean> => (await cluster.run(command)).length === 0;
  const administrator = { Identity: user, Role: 'ServerAdmin', Password: passwords.administrator };
  await cluster.run(
    `${(await isNone('Get-ExchangeAdministrator')) ? 'Add' : 'Set'}-ExchangeAdministrator`,
    administrator,
  );
  const hasMailbox = (await cluster.run('Get-Mailbox')).some((row) => row['Alias'] === user);
  await cluster.run(`${hasMailbox ? 'Set' : 'New'}-Mailbox`, { Identity: admin, Password: passwords.mailbox });
  if (await isNone('Get-SendConnector'))
    await cluster.run('New-SendConnector', { Name: 'internet', AddressSpaces: ['*'] });
  if (await isNone('Get-DkimKey')) await cluster.run('New-DkimKey', { Domain: domain });
  await cluster.run('Set-InternetConfig', { Fqdn: name });
  // Other servers may refuse our mail until DNS is published, or for good, so the postmaster keeps getting alerts.
  if (answers.alertMail)
    await cluster.run('Set-AlertSettings', { Mail: [answers.alertMail], NotifyPostmaster: 'Always' });
}

async function whereItServes(cluster: OwnCluster, answers: SetupAnswers, dataFolder: string): Promise<string[]> {
  const { domain, admin, address } = answers;
  const clients = present(loadConfig(dataFolder).clients, 'The first node serves clients');
  // An earlier version may have begun this setup.
  const [settings] = await cluster.run('Get-SelfServiceSettings');
  const on = { selfService: { isEnabled: true, usesPort443: settings?.['UsePort443'] === true } };
  const [place = address, ...further] = floatingAddressesOf(answers);
  return [
    `Mail for ${domain} is served at ${[place, ...further].join(' and ')}. The first mailbox is ${admin}`,
    `The webmail is at ${httpsOrigin(place, withOpenPorts(clients, on).selfService)}. Log in as ${admin}`,
    `The console is at ${httpsOrigin(place, consolePortOf(clients, on))}. Log in as ${localPartOf(admin)}`,
  ];
}

function localPartOf(address: string): string {
  return address.slice(0, address.indexOf('@'));
}

async function nextSteps(cluster: OwnCluster, dataFolder: string): Promise<readonly string[]> {
  const { hosts, witness, acceptedDomains } = loadConfig(dataFolder);
  const data = dataOption(dataFolder, nearestDataFolder());
  const dns = `Publish the DNS records that this prints: holdfast Get-DnsRecord ${acceptedDomains[0]}${data}`;
  if (hosts.filter(({ roles }) => roles.includes('mailbox')).length > 1) return [dns];
  const line = async (kind: string): Promise<string> =>
    `  ${String((await cluster.run('New-ClusterToken', { [kind]: true }))[0]?.['Command'])}`;
  return [
    '',
    'This machine has the only copy of the mail. Within an hour, type these lines as root.',
    ...(witness === undefined ? ['On the witness:', await line('Witness')] : []),
    'On the second node:',
    await line('WithCopies'),
    '',
    dns,
  ];
}
