/** An empty machine below systemd (../support/in-systemd.sh), on which a test types commands as root. */
import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { fileURLToPath } from 'node:url';
import { hasProgram } from '../../scripts/peers.ts';
import { runProgram } from '../support/program.ts';
import { waitFor } from '../support/wait.ts';
import { builtPackage } from './built-package.ts';

const STEP_MS = 300_000;
const IN_SYSTEMD = fileURLToPath(new URL('../support/in-systemd.sh', import.meta.url));

export const skipWithoutSystemd =
  process.getuid?.() === 0 && ['systemctl', 'unshare', 'nsenter', 'findmnt', 'dpkg-deb'].every(hasProgram)
    ? false
    : 'needs root, systemd and namespaces';

/** A folder with Debian's package as `holdfast.deb`. */
export async function folderWithPackage(t: TestContext): Promise<string> {
  const shared = mkdtempSync(join(tmpdir(), 'holdfast-service-'));
  t.after(() => rmSync(shared, { recursive: true }));
  copyFileSync(await builtPackage('.deb'), join(shared, 'holdfast.deb'));
  return shared;
}

export class SystemdMachine {
  readonly #outer: ChildProcess;
  #first = 0;

  private constructor(outer: ChildProcess) {
    this.#outer = outer;
  }

  /** `shared` is its /shared. `network`: a namespace of `ip netns`; without one it has only loopback. */
  static async start(t: TestContext, name: string, shared: string, network = ''): Promise<SystemdMachine> {
    const machine = new SystemdMachine(spawn(IN_SYSTEMD, [name, shared, network], { stdio: 'ignore' }));
    t.after(async () => {
      await machine.pullPlug();
      await waitFor('its control groups are gone', async () =>
        (await runProgram(IN_SYSTEMD, [name, '--clean'])).code === 0 ? true : undefined,
      );
    });
    machine.#first = await waitFor('systemd runs', async () => firstProcess(machine.#outer.pid ?? 0));
    await waitFor('systemd answers', async () =>
      /running|degraded/.test(await machine.type('systemctl is-system-running || true')) ? true : undefined,
    );
    return machine;
  }

  /** For nsenter. */
  wordsOf(line: string): readonly string[] {
    const environment = ['env', '-i', '--chdir=/shared', 'PATH=/usr/sbin:/usr/bin:/sbin:/bin'];
    return ['--target', String(this.#first), '--all', '--root', ...environment, 'sh', '-c', line];
  }

  /** What the line prints, which must succeed. */
  async type(line: string, input = ''): Promise<string> {
    const { code, stdout, stderr } = await runProgram('nsenter', this.wordsOf(line), { withinMs: STEP_MS, input });
    assert.equal(code, 0, `${line}: ${stdout.toString()}${stderr}`);
    return stdout.toString() + stderr;
  }

  async pullPlug(): Promise<void> {
    if (this.#outer.kill('SIGKILL')) await once(this.#outer, 'exit');
  }
}

/** Undefined until it is systemd. */
function firstProcess(outer: number): number | undefined {
  const [pid] = readFileSync(`/proc/${outer}/task/${outer}/children`, 'utf8').trim().split(' ');
  return pid && readFileSync(`/proc/${pid}/comm`, 'utf8').trim() === 'systemd' ? Number(pid) : undefined;
}
