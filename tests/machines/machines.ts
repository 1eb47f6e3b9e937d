/**
 * Two nodes and a third machine with cables of their own, made by a plan as docs/guide/cluster-plan.md has it, and a
 * client on a fourth one that sends and reads all the time. The nodes have a second network between them. Where they
 * share storage, the third machine has the files, and each node mounts them when it starts.
 */
import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { TestContext } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { stringify } from 'yaml';
import { HANG_LIMIT_MS } from '../../src/base/testing/hang-limit.ts';
import { canSpread } from '../../src/cluster/addresses/address-shares.ts';
import { writeTakeoverNote } from '../../src/platform/config/takeover-note.ts';
import { signalHost } from '../../src/tools/demo/processes.ts';
import { endDemo } from '../support/end-demo.ts';
import { lastWordsIn } from '../support/last-words.ts';
import { NetworkLab } from '../support/network-lab.ts';
import { mountDisk } from '../support/own-disk.ts';
import { HOLDFAST, runProgram } from '../support/program.ts';
import { waitFor } from '../support/wait.ts';
import { ANNA, type Attempt } from './client-program.ts';
import { FENCE_PORT, FILES_PORT } from './shared-files.ts';
import { WaitingClients } from './waiting-clients.ts';

const CLIENT = fileURLToPath(new URL('./client-program.ts', import.meta.url));
const WAITERS = fileURLToPath(new URL('./waiting-program.ts', import.meta.url));
const REAPER = fileURLToPath(new URL('../support/reaper.ts', import.meta.url));
export const NODES = ['mbx01-node1', 'mbx01-node2'] as const;
const FILE_SERVER = fileURLToPath(new URL('./file-server.ts', import.meta.url));
const LOOK_MS = 500;
const LOOK_FOR_MS = 4_000;
const CALM_MS = 2_000;
/** With fewer acknowledged messages, a check for lost mail would prove little. */
const MIN_MESSAGES = 20;
export const WHAT = ['send', 'read'] as const;
const MOUNTED = 'storage';
/** Where the third machine is. */
const THIRD = '192.0.2.10';

type Row = Readonly<Record<string, unknown>>;

export interface Shape {
  /** Where the client goes, in turn. */
  readonly reachedAt: readonly string[];
  /** Of the server, where it has some that move. */
  readonly moving?: readonly string[];
  readonly nodeRoles: readonly string[];
  readonly third: { readonly name: string; readonly roles: readonly string[] };
  /** One set of files on the third machine, in place of copies. */
  readonly sharesStorage?: boolean;
  /** Of each machine, for all that Holdfast writes. Absent: they share that of the test. */
  readonly diskMiB?: number;
  /** Below a machine's folder: each has a disk of its own, of the same size. The log of the host is then in `log`. */
  readonly furtherDisks?: readonly string[];
  /** Of the processes of each machine. */
  readonly environment?: (folder: string) => NodeJS.ProcessEnv;
  /** The client reads there, too, and is not always served. */
  readonly alsoReadAt?: readonly string[];
  /** Of each command and each wait for the cluster, if a machine is too slow for the usual limit. */
  readonly waitLimitMs?: number;
  /** The `holdfast` command. Absent: the working tree's. */
  readonly program?: string;
  /** The folder that gets the machines' files. Absent: the temporary folder. */
  readonly parent?: string;
  /** Their names. Absent: one. */
  readonly storageGroups?: readonly string[];
}

/** A test, or a benchmark. */
export interface Owner {
  after(cleanUp: () => void): void;
}

function planOf({ moving, nodeRoles, third, sharesStorage = false, storageGroups }: Shape, root: string): object {
  const [first, second] = NODES;
  return {
    cluster: 'corp',
    server: 'mbx01',
    ...(moving === undefined ? {} : { address: moving }),
    acceptedDomains: ['example.org'],
    storageGroups,
    hosts: [
      { name: first, roles: nodeRoles, address: '192.0.2.11' },
      { name: second, roles: nodeRoles, address: '192.0.2.12' },
      { ...third, address: THIRD },
    ],
    networks: [
      {
        name: 'Private',
        role: 'private',
        priority: 1,
        prefixLength: 24,
        addresses: { [first]: '10.10.10.1', [second]: '10.10.10.2' },
      },
      {
        name: 'Public',
        role: 'mixed',
        priority: 2,
        prefixLength: 24,
        addresses: { [first]: '192.0.2.11', [second]: '192.0.2.12', [third.name]: THIRD },
      },
    ],
    witness: { host: third.name },
    ...(sharesStorage && { sharedStorage: { folder: join(root, MOUNTED), fenceCommand: join(root, 'cut-off') } }),
    allowPlaintextLogin: true,
  };
}

export class Machines {
  readonly root: string;
  readonly lab = new NetworkLab(['public', 'private']);
  readonly attempts: Attempt[] = [];
  readonly waiting: WaitingClients;
  readonly #services = new Map<string, ChildProcess>();
  readonly #shape: Shape;
  readonly #program: string;
  #load: ChildProcess | undefined;

  private constructor(t: Owner, shape: Shape) {
    this.root = mkdtempSync(join(shape.parent ?? tmpdir(), 'holdfast-lab-'));
    this.#shape = shape;
    this.waiting = new WaitingClients(shape.reachedAt);
    this.#program = shape.program ?? HOLDFAST;
    const reaper = spawn(process.execPath, [REAPER, this.root], {
      detached: true,
      stdio: ['pipe', 'ignore', 'inherit'],
    });
    t.after(() => {
      endDemo(this.root);
      reaper.stdin.end();
      this.lab.remove();
    });
    const publicOf = (last: number) => [`192.0.2.${last}/24`, `2001:db8::${last}/64`];
    for (const [index, node] of NODES.entries()) {
      this.lab.addMachine(node, [
        { card: 'eth0', bridge: 'public', addresses: publicOf(11 + index) },
        { card: 'eth1', bridge: 'private', addresses: [`10.10.10.${1 + index}/24`] },
      ]);
    }
    this.lab.addMachine(shape.third.name, [{ card: 'eth0', bridge: 'public', addresses: publicOf(10) }]);
    this.lab.addMachine('client', [{ card: 'eth0', bridge: 'public', addresses: publicOf(99) }]);
  }

  /** All are up, and Anna has a mailbox. */
  static async startIdle(t: Owner, shape: Shape): Promise<Machines> {
    const machines = new Machines(t, shape);
    const hosts = [...NODES, shape.third.name];
    if (shape.sharesStorage === true) machines.#serveFiles();
    await machines.#form(hosts);
    for (const host of hosts) machines.start(host);
    await (shape.sharesStorage === true ? machines.untilServed() : machines.untilHealthy());
    await machines.cmdlet('New-Mailbox', ANNA.address, '-DisplayName', 'Anna', '-Password', ANNA.password);
    // The client delivers by LMTP, and the lab has no DNS for the checks of external senders.
    await machines.cmdlet('Set-TransportConfig', '-InternalSMTPServers', '192.0.2.0/24,2001:db8::/64');
    return machines;
  }

  /** The same, and the client is at work, while others wait for its mail. */
  static async start(t: TestContext, shape: Shape): Promise<Machines> {
    const machines = await Machines.startIdle(t, shape);
    const onlyRead = (shape.alsoReadAt ?? []).map((each) => `+${each}`);
    const client = machines.#client(CLIENT, 'load', ...shape.reachedAt, ...onlyRead);
    machines.#load = client;
    t.after(() => client.kill('SIGKILL'));
    const waiters = machines.#client(WAITERS, ...shape.reachedAt);
    t.after(() => waiters.kill('SIGKILL'));
    assert(client.stdout !== null && waiters.stdout !== null);
    machines.waiting.read(waiters.stdout);
    createInterface(client.stdout).on('line', (line) => machines.attempts.push(JSON.parse(line) as Attempt));
    await waitFor('the client is served', () => Promise.resolve(machines.attempts[5]));
    await machines.untilWaitersHear();
    return machines;
  }

  get third(): string {
    return this.#shape.third.name;
  }

  get #administrator(): string {
    return join(this.root, 'administrator');
  }

  /** With all that Holdfast has there. */
  folder(host: string): string {
    return join(this.root, 'corp', host);
  }

  logOf(host: string): string {
    const hasDisk = this.#shape.furtherDisks?.includes('log') === true;
    return hasDisk ? join(this.folder(host), 'log', 'host.log') : join(this.root, `${host}.out`);
  }

  waitFor<T>(what: string, look: () => Promise<T | undefined>): Promise<T> {
    return this.#withLogs(waitFor(what, look, this.#shape.waitLimitMs));
  }

  /** If `work` fails, the error also has the last lines of the hosts' logs. */
  async #withLogs<T>(work: Promise<T>): Promise<T> {
    try {
      return await work;
    } catch (error) {
      const words = lastWordsIn([...this.#services.keys()], (host) => this.logOf(host));
      throw new Error(`${String(error)}\n${words}`, { cause: error });
    }
  }

  otherNode(host: string): string {
    return NODES.find((node) => node !== host) ?? host;
  }

  async #form(hosts: readonly string[]): Promise<void> {
    const path = join(this.root, 'cluster.yaml');
    writeFileSync(path, stringify(planOf(this.#shape, this.root)));
    const words = ['form-cluster', '--plan', path, '--to', join(this.root, 'corp')];
    const { code, stderr } = await runProgram(this.#program, words);
    assert.equal(code, 0, stderr);
    // No host runs on it: the commands ask those that answer.
    cpSync(this.folder(NODES[0]), this.#administrator, { recursive: true });
    cpSync(join(this.root, 'corp', 'admin'), join(this.#administrator, 'admin'), { recursive: true });
    for (const host of hosts) {
      cpSync(join(this.root, 'corp', 'admin'), join(this.folder(host), 'admin'), { recursive: true });
      const { diskMiB, furtherDisks = [] } = this.#shape;
      if (diskMiB === undefined) continue;
      for (const place of ['', ...furtherDisks].map((name) => join(this.folder(host), name))) {
        mkdirSync(place, { recursive: true });
        mountDisk(place, diskMiB);
      }
    }
  }

  /** As the machine's system does it: first what is to be mounted, seen by this machine alone. */
  start(host: string): void {
    const output = openSync(this.logOf(host), 'a');
    const service = [this.#program, 'host', '--data', this.folder(host)];
    const hasFiles = this.#shape.sharesStorage === true && host !== this.#shape.third.name;
    const words = [
      'netns',
      'exec',
      this.lab.space(host),
      ...(hasFiles ? [join(this.root, 'mounted')] : []),
      ...service,
    ];
    const env = { ...process.env, ...this.#shape.environment?.(this.folder(host)) };
    this.#services.set(host, spawn('ip', words, { detached: true, env, stdio: ['ignore', output, output] }));
  }

  /** The id of its service. */
  processGroup(host: string): number {
    return this.#services.get(host)?.pid ?? assert.fail(`${host} was not started`);
  }

  /** Nobody sends or reads until the function that is returned is called. */
  async rest(): Promise<() => void> {
    this.#load?.kill('SIGUSR2');
    await pause(CALM_MS);
    return () => void this.#load?.kill('SIGUSR2');
  }

  /** The files lie in `files`. */
  #serveFiles(): void {
    const [files, mounted] = [join(this.root, 'files'), join(this.root, MOUNTED)];
    for (const folder of [files, mounted]) mkdirSync(folder);
    const options = `directport=${FILES_PORT},dir_cache=no,entry_timeout=0,attr_timeout=0`;
    const mount = `sshfs -f -o ${options} ${THIRD}:${files} ${mounted} &`;
    const wait = `until grep -q " ${mounted} fuse" /proc/mounts; do sleep 0.1; done`;
    const ask = `exec 3<>/dev/tcp/${THIRD}/${FENCE_PORT} && echo "cut $HOLDFAST_FENCE_HOST" >&3 && read -r answer <&3`;
    const scripts = { mounted: `${mount}\n${wait}\nexec "$@"`, 'cut-off': `${ask} && [ "$answer" = gone ]` };
    for (const [name, text] of Object.entries(scripts))
      writeFileSync(join(this.root, name), `#!/bin/bash\n${text}\n`, { mode: 0o755 });
    const places = NODES.map((node, index) => `${node}=192.0.2.${11 + index}`);
    const words = ['netns', 'exec', this.lab.space(this.#shape.third.name), process.execPath, FILE_SERVER];
    const output = openSync(join(this.root, 'files.out'), 'a');
    spawn('ip', [...words, `${this.root}/`, ...places], { detached: true, stdio: ['ignore', output, output] });
  }

  /** The machine is switched off and on again, and may have the files again. Bytes that it sent while it might not. */
  async restart(host: string): Promise<number> {
    const group = this.#services.get(host)?.pid;
    if (group !== undefined) process.kill(-group, 'SIGKILL');
    const order = `exec 3<>/dev/tcp/${THIRD}/${FENCE_PORT} && echo "admit ${host}" >&3 && read -r bytes <&3 && echo $bytes`;
    const words = ['netns', 'exec', this.lab.space('client'), 'bash', '-c', order];
    const { code, stdout, stderr } = await runProgram('ip', words);
    assert.equal(code, 0, stderr);
    this.start(host);
    return Number(stdout.toString('utf8'));
  }

  /** By the signals of its unit, KillMode=mixed: the service hears of it alone, and what it leaves behind is killed. */
  async stop(host: string): Promise<void> {
    const service = this.#services.get(host);
    service?.kill('SIGTERM');
    await waitFor(`${host} has stopped`, () => Promise.resolve(service?.exitCode ?? undefined));
    if (service?.pid !== undefined) signalHost(service.pid, 'SIGKILL');
  }

  /** The cables go dead before the processes end, because a machine without power closes no connection. */
  async cutPower(host: string): Promise<void> {
    const service = this.#services.get(host);
    process.kill(-this.processGroup(host), 'SIGSTOP');
    for (const card of this.lab.cardsOf(host)) this.lab.pull(host, card);
    process.kill(-this.processGroup(host), 'SIGKILL');
    await waitFor(`${host} has ended`, () => Promise.resolve(service?.signalCode ?? undefined));
  }

  restorePower(host: string): void {
    for (const card of this.lab.cardsOf(host)) this.lab.plug(host, card);
    this.start(host);
  }

  /** Asked from the client's machine. */
  async cmdlet(...words: readonly string[]): Promise<readonly Row[]> {
    const at = ['netns', 'exec', this.lab.space('client'), this.#program];
    const line = [...at, ...words, '-Format', 'Json', '--data', this.#administrator];
    const withinMs = this.#shape.waitLimitMs ?? HANG_LIMIT_MS;
    const { code, stdout, stderr } = await this.#withLogs(runProgram('ip', line, { withinMs }));
    assert.equal(code, 0, stderr);
    return JSON.parse(stdout.toString('utf8') || '[]') as Row[];
  }

  /** The administrator's folder has no service that would update its note of the time. */
  async setTakeoverTime(takeoverMs: number): Promise<void> {
    await this.cmdlet('Set-Cluster', '-TakeoverTime', `${takeoverMs / 1000}s`);
    writeTakeoverNote(this.#administrator, takeoverMs);
    await this.untilHealthy();
  }

  async status(): Promise<{ state: unknown; active: string; holder: string; failed: string }> {
    const [row] = await this.cmdlet('Get-ClusteredMailboxServerStatus');
    const active = /([^\s,]+) <Active/.exec(String(row?.['OperationalMachines']))?.[1] ?? '';
    const holders = Array.from(String(row?.['Addresses']).matchAll(/<(.*?)>/g), ([, name]) => name);
    // Spread addresses have several.
    const holder = holders.includes(active) ? active : (holders[0] ?? '');
    return { state: row?.['State'], active, holder, failed: String(row?.['FailedResources']) };
  }

  /** Who serves; `isIt`: whom to wait for. */
  async untilServed(isIt: (active: string) => boolean = () => true): Promise<string> {
    return this.waitFor('mail is served', async () => {
      const status = await this.status();
      if (status.state === 'Online' && status.active !== '' && isIt(status.active)) return status.active;
      throw new Error(JSON.stringify(status));
    });
  }

  /** The node that serves. Asked rarely: every command is a program that the machines have to wait for. */
  async untilHealthy(): Promise<string> {
    return this.waitFor('all is well', async () => {
      await pause(LOOK_MS);
      const faults = await this.failedChecks();
      if (faults.length > 0) throw new Error(faults.map((row) => String(row['Error'])).join('; '));
      const { state, active, holder } = await this.status();
      const followsMail = this.#shape.moving !== undefined && !canSpread(this.#shape.moving);
      if (state === 'Online' && (!followsMail || holder === active)) return active;
      throw new Error(JSON.stringify([state, active, holder]));
    });
  }

  async failedChecks(): Promise<readonly Row[]> {
    const rows = await this.cmdlet('Test-ReplicationHealth');
    return rows.filter((row) => row['Error'] !== null && row['Check'] !== 'PostmasterMailbox');
  }

  /** What the first of these checks says of a fault, when it does, and nothing but these fails any more. */
  async untilShown(checks: readonly string[]): Promise<string> {
    return this.waitFor(`${checks[0]} tells of the fault`, async () => {
      const failed = await this.failedChecks();
      const others = failed.filter((row) => !checks.includes(String(row['Check'])));
      if (others.length > 0)
        throw new Error(others.map((row) => `${String(row['Check'])}: ${String(row['Error'])}`).join('; '));
      const told = failed.find((row) => row['Check'] === checks[0]);
      return told && String(told['Error']);
    });
  }

  /** Its last word tells whose it is, for whoever clears up. */
  #client(program: string, ...words: readonly string[]): ChildProcess {
    const at = ['netns', 'exec', this.lab.space('client'), process.execPath, program, ...words, this.root];
    return spawn('ip', at, { stdio: ['ignore', 'pipe', 'inherit'] });
  }

  /** Until everybody is served again; what a fault does to people shows before `LOOK_FOR_MS`. */
  async untilCalm(fromMs: number): Promise<void> {
    await this.waitFor('people are served without a break', () => {
      const nowMs = Date.now();
      const isCalm = WHAT.every((what) => this.gap(what, nowMs - CALM_MS, nowMs) < CALM_MS / 2);
      return Promise.resolve((nowMs - fromMs > LOOK_FOR_MS && isCalm) || undefined);
    });
    await this.untilWaitersHear();
  }

  /** Until no waiting client is left on a dead connection. The client must be sending. */
  async untilWaitersHear(): Promise<void> {
    const sinceMs = Date.now();
    const isServed = (address: string, port: number): boolean =>
      [...NODES, this.third].some((host) => this.lab.serves(host, address, port));
    await this.waitFor('the waiting clients hear of new mail', async () => {
      const left = this.waiting.leftBehind(sinceMs, isServed);
      if (left.length === 0) return true;
      throw new Error(`still waiting: ${left.join(', ')}`);
    });
  }

  /** When the host has taken which floating address, according to its log. */
  takings(host: string): readonly { readonly address: string; readonly atMs: number }[] {
    const lines = readFileSync(this.logOf(host), 'utf8').match(/^.*"this host has the address of the server".*$/gm);
    const entries = (lines ?? []).map((line) => JSON.parse(line) as { address: string; time: string });
    return entries.map(({ address, time }) => ({ address, atMs: Date.parse(time) }));
  }

  /** The longest time in which nobody got an answer at one of the addresses. */
  gap(what: Attempt['what'], fromMs: number, toMs: number): number {
    const served = this.attempts.filter((each) => each.what === what && each.outcome === 'acknowledged');
    const gaps = this.#shape.reachedAt.map((address) => {
      const ends = served.filter((each) => each.address === address).map(({ endMs }) => endMs);
      const all = [fromMs, ...ends.filter((endMs) => endMs > fromMs && endMs < toMs), toMs];
      return Math.max(...all.slice(1).map((endMs, index) => endMs - (all[index] ?? endMs)));
    });
    return Math.max(...gaps);
  }

  /** The client ends. Every acknowledged message is there once; one that was refused is not. */
  async assertNothingLost(): Promise<void> {
    await this.waitFor('enough mail is acknowledged', async () =>
      this.attempts.filter(({ what, outcome }) => what === 'send' && outcome === 'acknowledged').at(MIN_MESSAGES),
    );
    await this.untilWaitersHear();
    this.#load?.kill('SIGKILL');
    await waitFor('the client has ended', () => Promise.resolve(this.#load?.signalCode ?? undefined));
    const reader = this.#client(CLIENT, 'read', ...this.#shape.reachedAt);
    let text = '';
    reader.stdout?.on('data', (bytes: Buffer) => {
      text += bytes.toString('utf8');
    });
    await new Promise((resolve) => reader.once('close', resolve));
    const found = JSON.parse(text) as string[];
    const timesOf = (id: string): number => found.filter((each) => each === id).length;
    const sent = this.attempts.filter(({ what }) => what === 'send');
    const acknowledged = sent.filter(({ outcome }) => outcome === 'acknowledged');
    const wrong = acknowledged.filter(({ id }) => timesOf(id) !== 1).map(({ id }) => `${id}: ${timesOf(id)} times`);
    assert.deepEqual(wrong, []);
    const refused = sent.filter(({ id, outcome }) => outcome === 'refused' && timesOf(id) > 0);
    assert.deepEqual(refused, []);
  }
}
