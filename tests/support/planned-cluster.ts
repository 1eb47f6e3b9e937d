/** A cluster that is formed from a plan, on loopback. Each host is started and killed by itself, like a machine. */
import assert from 'node:assert/strict';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { stringify } from 'yaml';
import { clusterFiles, hostFiles } from '../../src/platform/config/cluster-files.ts';
import { type ClientPorts, loadConfig } from '../../src/platform/config/config.ts';
import { runningGroup, signalHost, spawnGroup } from '../../src/tools/demo/processes.ts';
import type { Row } from './demo.ts';
import { freePortBase } from './free-ports.ts';
import { Joining } from './joining.ts';
import { clusterIn, holdfast, scratchFolder } from './lost-site.ts';
import { type Finished, HOLDFAST, runHoldfast } from './program.ts';
import { waitFor } from './wait.ts';

export class PlannedCluster {
  /** For further files of the test. */
  readonly root: string;
  readonly folder: string;
  /** The host that takes the commands. */
  asked: string;
  readonly #t: TestContext;

  private constructor(t: TestContext, asked: string) {
    this.#t = t;
    this.root = scratchFolder(t);
    this.folder = join(this.root, 'corp');
    this.asked = asked;
  }

  /** Starts no host. `plan`: further fields of it. */
  static async form(t: TestContext, hosts: readonly { readonly name: string }[], plan: object) {
    const cluster = new PlannedCluster(t, hosts[0]?.name ?? '');
    const names = { cluster: 'corp', server: 'mbx01', acceptedDomains: ['example.org'] };
    const path = join(cluster.root, 'plan.yaml');
    const basePort = await freePortBase();
    writeFileSync(path, stringify({ ...names, hosts, basePort, allowPlaintextLogin: true, ...plan }));
    await holdfast(['form-cluster', '--plan', path, '--to', cluster.folder]);
    return cluster;
  }

  dataOf(host: string): string {
    return clusterFiles.host(this.folder, host);
  }

  get ports(): ClientPorts {
    const { clients } = loadConfig(this.dataOf(this.asked));
    assert.ok(clients);
    return clients;
  }

  /** The own address of the host that takes the commands. */
  get address(): string {
    const host = loadConfig(this.dataOf(this.asked)).hosts.find(({ name }) => name === this.asked);
    assert.ok(host);
    return host.address;
  }

  start(...hosts: readonly string[]): void {
    for (const host of hosts)
      spawnGroup(host, this.dataOf(host), [HOLDFAST, 'host', '--data', this.dataOf(host)]).unref();
  }

  async kill(...hosts: readonly string[]): Promise<void> {
    for (const group of hosts.flatMap((host) => runningGroup(this.dataOf(host)) ?? [])) signalHost(group, 'SIGKILL');
    await this.#untilEnded(hosts);
  }

  /** Until each has noted its eviction, and has stopped by itself. */
  async untilEvicted(...hosts: readonly string[]): Promise<void> {
    const isNoted = (host: string): boolean => existsSync(hostFiles.evicted(this.dataOf(host)));
    await waitFor(`${hosts.join(', ')} are evicted`, async () => hosts.every(isNoted) || undefined);
    await this.#untilEnded(hosts);
  }

  async #untilEnded(hosts: readonly string[]): Promise<void> {
    const isOver = (host: string): boolean => runningGroup(this.dataOf(host)) === undefined;
    await waitFor(`${hosts.join(', ')} have ended`, async () => hosts.every(isOver) || undefined);
  }

  cmdlet(command: string, parameters?: Record<string, unknown>): Promise<readonly Row[]> {
    return clusterIn(this.dataOf(this.asked)).cmdlet(command, parameters);
  }

  /** A command as it is typed. `text` is all that it prints. */
  async type(...words: readonly string[]): Promise<Pick<Finished, 'code'> & { readonly text: string }> {
    const { code, stdout, stderr } = await runHoldfast([...words, '--data', this.dataOf(this.asked)]);
    return { code, text: `${stderr}${stdout.toString()}` };
  }

  /** The names of the votes that count. */
  async votes(): Promise<readonly unknown[]> {
    return (await this.cmdlet('Get-ClusterQuorum')).filter((row) => row['Votes']).map((row) => row['Name']);
  }

  /** The words of `holdfast join` for a new machine. `kind`: parameters of New-ClusterToken. */
  async joinWords(host: string, address: string, kind: Record<string, unknown> = {}): Promise<readonly string[]> {
    const [row] = await this.cmdlet('New-ClusterToken', kind);
    const token = String(row?.['Command']).replace('holdfast join ', '');
    return [token, '--name', host, '--address', address, '--data', this.dataOf(host)];
  }

  /** The machine runs on until the test ends, or until it is killed through the result. */
  async join(words: readonly string[], lastWords: string): Promise<Joining> {
    const machine = new Joining(this.#t, ...words);
    await machine.untilItSays(lastWords);
    return machine;
  }
}
