/**
 * A new machine as an administrator makes it a node: Debian's package below systemd, and one line. A demo in the same
 * namespace is the cluster that it joins.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { hasProgram } from '../../scripts/peers.ts';
import { projectRoot } from '../../scripts/source-tree.ts';
import { runProgram } from '../support/program.ts';
import { waitFor } from '../support/wait.ts';

const STEP_MS = 120_000;
const PLACE = ['--address', '127.0.0.5', '--network', 'private=127.0.1.5'];
const DEMO = ['--data', '/var/tmp/demo'];
const inSystemd = fileURLToPath(new URL('../support/in-systemd.sh', import.meta.url));
const isPossible =
  process.getuid?.() === 0 && ['systemctl', 'unshare', 'nsenter', 'findmnt', 'dpkg-deb'].every(hasProgram);

/** Of the first process inside; undefined until it is systemd. */
function firstProcess(outer: number): number | undefined {
  const [pid] = readFileSync(`/proc/${outer}/task/${outer}/children`, 'utf8').trim().split(' ');
  return pid && readFileSync(`/proc/${pid}/comm`, 'utf8').trim() === 'systemd' ? Number(pid) : undefined;
}

test('packages: Debian’s, below systemd: one line makes the machine a node, and its service goes on by itself', {
  skip: isPossible ? false : 'needs root, systemd and namespaces',
}, async () => {
  const built = await runProgram(process.execPath, ['scripts/package.ts'], { cwd: projectRoot, withinMs: STEP_MS });
  assert.equal(built.code, 0, built.stderr);
  const shared = mkdtempSync(join(tmpdir(), 'holdfast-service-'));
  after(() => rmSync(shared, { recursive: true }));
  const packages = join(projectRoot, 'packages');
  const packed = readdirSync(packages).find((name) => name.endsWith('.deb')) ?? assert.fail('there is no package');
  copyFileSync(join(packages, packed), join(shared, 'holdfast.deb'));
  const machine = spawn(inSystemd, [shared], { stdio: 'ignore' });
  after(async () => {
    const ended = once(machine, 'exit');
    machine.kill('SIGKILL');
    await ended;
    await runProgram(inSystemd, ['--clean']);
  });
  const pid = await waitFor('systemd runs', async () => firstProcess(machine.pid ?? 0));
  const inside = [
    '--target',
    String(pid),
    '--all',
    '--root',
    'env',
    '-i',
    '--chdir=/',
    'PATH=/usr/sbin:/usr/bin:/sbin:/bin',
  ];
  const run = async (...words: string[]): Promise<string> => {
    const { code, stdout, stderr } = await runProgram('nsenter', [...inside, ...words], { withinMs: STEP_MS });
    assert.equal(code, 0, `${words.join(' ')}: ${stdout.toString()}${stderr}`);
    return stdout.toString('utf8');
  };
  await waitFor('systemd answers', async () => {
    const { stdout } = await runProgram('nsenter', [...inside, 'systemctl', 'is-system-running']);
    return /running|degraded/.test(stdout.toString()) ? true : undefined;
  });
  await run('dpkg', '--force-depends', '--install', '/shared/holdfast.deb');
  assert.equal(await run('systemctl', 'is-enabled', 'holdfast'), 'enabled\n');

  const demo = spawn('nsenter', [...inside, 'holdfast', 'demo', ...DEMO, '--users', '1', '--doors', 'hub']);
  let said = '';
  for (const stream of [demo.stdout, demo.stderr])
    stream.on('data', (chunk: Buffer) => {
      said += chunk.toString('utf8');
    });
  await waitFor('the demo is ready', async () => {
    if (said.includes('Holdfast is ready')) return true;
    throw new Error(said);
  });
  const made = await run('holdfast', 'New-ClusterToken', '-Identity', 'mbx01-node3', '-Format', 'Json', ...DEMO);
  const [, token = ''] = /holdfast join ([0-9a-f]+)/.exec(made) ?? [];
  assert.match(await run('holdfast', 'join', token, ...PLACE), /^mbx01-node3 is a node$/m);
  const states = async (): Promise<string> => await run('holdfast', 'Get-ClusterNode', '-Format', 'Json', ...DEMO);
  const isUp = async (): Promise<true | undefined> =>
    /"Name": ?"mbx01-node3",\s*"State": ?"Up"/.test(await states()) ? true : undefined;
  assert.equal(await run('systemctl', 'is-active', 'holdfast'), 'active\n');
  assert.equal(await run('stat', '--format', '%U', '/var/lib/holdfast/holdfast.yaml'), 'holdfast\n');
  await waitFor('the new node is up', isUp);

  await killAndStop(run, () => waitFor('the new node is up again', isUp));
  await run('systemctl', 'stop', 'holdfast');
});

/** Its service dies, and later it hangs: both times systemd starts it again, and not in between. */
async function killAndStop(run: (...words: string[]) => Promise<string>, untilUp: () => Promise<unknown>) {
  const show = async (name: string) => (await run('systemctl', 'show', 'holdfast', '--value', '-p', name)).trim();
  const untilRestart = async (count: string): Promise<void> => {
    await waitFor('systemd has started it again', async () =>
      (await show('NRestarts')) === count && (await show('ActiveState')) === 'active' ? true : undefined,
    );
    await untilUp();
  };
  await run('systemctl', 'kill', '--signal', 'SIGKILL', 'holdfast');
  await untilRestart('1');
  const heard = await show('WatchdogTimestampMonotonic');
  await waitFor('systemd hears of the service', async () =>
    (await show('WatchdogTimestampMonotonic')) === heard ? undefined : true,
  );
  assert.equal(await show('NRestarts'), '1');
  await run('kill', '-STOP', await show('MainPID'));
  await untilRestart('2');
}
