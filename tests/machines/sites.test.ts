/** Follows docs/guide/sites.md: one machine first, then two more in other subnets, and the page's address program. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { projectRoot } from '../../scripts/source-tree.ts';
import { Daemon } from '../support/daemon.ts';
import { NetworkLab, skipWithoutLab } from '../support/network-lab.ts';
import { HOLDFAST, runProgram } from '../support/program.ts';
import { waitFor } from '../support/wait.ts';

const SUBNETS = { node1: '192.0.2', node2: '198.51.100', witness1: '10.0.3', client: '10.0.4' };
const RUNS = /It runs until this command is stopped/;
const page = readFileSync(join(projectRoot, 'docs/guide/sites.md'), 'utf8');

test('machines: one machine grows into three subnets, and the holder loses power: the program moves the address', {
  skip: skipWithoutLab(),
}, async (t) => {
  const names = Object.keys(SUBNETS) as (keyof typeof SUBNETS)[];
  const lab = new NetworkLab(names);
  t.after(() => lab.remove());
  const within = (name: string) => ['ip', 'netns', 'exec', lab.space(name)];
  const shell = async (name: string, line: string): Promise<string> => {
    const { code, stdout, stderr } = await runProgram('env', [...within(name), 'bash', '-c', line]);
    assert.equal(code, 0, stderr);
    return stdout.toString();
  };
  lab.addMachine(
    'router',
    names.map((name) => ({ card: name, bridge: name, addresses: [`${SUBNETS[name]}.1/24`] })),
  );
  await shell('router', 'echo 1 >/proc/sys/net/ipv4/ip_forward');
  const machine = async (name: keyof typeof SUBNETS) => {
    lab.addMachine(name, [{ card: 'eth0', bridge: name, addresses: [`${SUBNETS[name]}.11/24`] }]);
    await shell(name, `ip route add default via ${SUBNETS[name]}.1`);
    const daemon = new Daemon(t, { address: '', within: within(name) });
    // The lab has no SSH server, so this one runs the command in the router's namespace.
    writeFileSync(join(daemon.folder, 'ssh'), `#!/bin/sh\nshift 3\nexec ${within('router').join(' ')} "$@"\n`, {
      mode: 0o755,
    });
    const passwords = daemon.write('passwords', 'a console password\nsecret-of-anna\n');
    const lineOf = (words: string) =>
      `PATH=${daemon.folder}:$PATH exec ${HOLDFAST} ${words} --data ${daemon.folder}/data <${passwords}`;
    const start = (words: string) => daemon.start(['bash', '-c', lineOf(words)], RUNS);
    return { name, daemon, start, run: (words: string) => shell(name, lineOf(words)) };
  };
  const [node1, node2, witness] = [await machine('node1'), await machine('node2'), await machine('witness1')];
  await machine('client');
  const untilServedAt = (address: string) =>
    waitFor(`${address} serves`, async () => {
      const dialogue = String.raw`a LOGIN anna@example.org secret-of-anna\r\nb EXAMINE INBOX\r\nc LOGOUT\r\n`;
      const heard = await shell(
        'client',
        `printf '${dialogue}' | timeout 20 openssl s_client -quiet -connect ${address}:993 || true`,
      );
      return /^b OK/m.test(heard) || undefined;
    });

  await node1.start('setup --domain example.org --admin anna --host node1 --takeover-time 8s');
  await untilServedAt(`${SUBNETS.node1}.11`);
  const [forWitness, forNode] = (await node1.run('setup')).match(/join \w{20,}/g) ?? [];
  await witness.start(`${forWitness} --name witness1`);
  await node2.start(`${forNode} --name node2`);

  const program = join(node1.daemon.folder, 'move-address');
  writeFileSync(program, /```sh\n([^`]+)```/.exec(page)?.[1] ?? '', { mode: 0o755 });
  const [, set = '', address = ''] = /holdfast (Set-\S+ \S+ -Address (\S+) -AddressCommand) /.exec(page) ?? [];
  await node1.run(`${set} ${program}`);
  await untilServedAt(address);
  await node1.run('Test-Failover mbx01 -Confirm:false');
  await waitFor(
    'the address is back',
    async () => (await shell('router', `ip route get ${address}`)).includes('node1') || undefined,
  );
  await waitFor(
    'node2 is in sync',
    async () => /InSyncCopies .*node2/.test(await node1.run('Get-StorageGroup -Format List')) || undefined,
  );

  lab.pull('node1', 'eth0');
  await node1.daemon.stop();
  await untilServedAt(address);
  assert.match(await shell('router', `ip route get ${address}`), /dev node2/);
});
