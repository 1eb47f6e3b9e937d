/**
 * A new machine as an administrator makes it a node: Debian's package below systemd, and one line. A demo in the same
 * namespace is the cluster that it joins.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { test } from 'node:test';
import type { Row } from '../support/demo.ts';
import { waitFor } from '../support/wait.ts';
import { folderWithPackage, SystemdMachine, skipWithoutSystemd } from './systemd-machine.ts';

const DEMO = '--data /var/tmp/demo';
const DROP_INS = '/etc/systemd/system/holdfast.service.d';

test('packages: Debian’s, below systemd: one line makes the machine a node, and its service goes on by itself', {
  skip: skipWithoutSystemd,
}, async (t) => {
  const machine = await SystemdMachine.start(t, 'machine', await folderWithPackage(t));
  await machine.type('dpkg --force-depends --install holdfast.deb');
  assert.equal(await machine.type('systemctl is-enabled holdfast'), 'enabled\n');
  const statedKib = Number(await machine.type('dpkg-deb --field holdfast.deb Installed-Size'));
  const unpackedKib = Number(await machine.type('dpkg-deb --fsys-tarfile holdfast.deb | wc -c')) / 1024;
  assert.ok(Math.abs(statedKib / unpackedKib - 1) < 0.02, `${statedKib} KiB for ${unpackedKib}`);
  // As in an image, where systemd did not run during the installation.
  await machine.type('systemctl disable holdfast');

  const demo = spawn('nsenter', machine.wordsOf(`holdfast demo ${DEMO} --users 1 --doors hub 2>&1`));
  let said = '';
  demo.stdout.on('data', (chunk: Buffer) => {
    said += chunk.toString('utf8');
  });
  await waitFor('the demo is ready', async () => {
    if (said.includes('Holdfast is ready')) return true;
    throw new Error(said);
  });
  const made = await machine.type(`holdfast New-ClusterToken -Identity mbx01-node3 -Format Json ${DEMO}`);
  const [line] = /holdfast join [0-9a-f]+/.exec(made) ?? [];
  const joined = await machine.type(`${line} --address 127.0.0.5 --network private=127.0.1.5`);
  assert.match(joined, /^mbx01-node3 is a node$/m);
  const isUp = async (): Promise<true | undefined> =>
    /"Name": ?"mbx01-node3",\s*"State": ?"Up"/.test(await machine.type(`holdfast Get-ClusterNode -Format Json ${DEMO}`))
      ? true
      : undefined;
  assert.equal(await machine.type('systemctl is-active holdfast'), 'active\n');
  assert.equal(await machine.type('stat --format %U /var/lib/holdfast/holdfast.yaml'), 'holdfast\n');
  await waitFor('the new node is up', isUp);
  assert.equal(await machine.type('systemctl is-enabled holdfast'), 'enabled\n');
  await healthNamesTheUnit(machine);

  await killAndStop(machine, () => waitFor('the new node is up again', isUp));
  await limitsFollowTheTakeoverTime(machine);
  await slowStartIsSpared(machine);
  await upgradesRespectTheUnit(machine);
});

/** The hosts of the demo, which no unit runs, are never named. */
async function healthNamesTheUnit(machine: SystemdMachine) {
  const failures = async () => {
    const rows = JSON.parse(await machine.type(`holdfast Test-ReplicationHealth -Format Json ${DEMO}`)) as Row[];
    return rows.filter((row) => row['Check'] === 'StartAtBoot');
  };
  for (const verb of ['disable', 'mask']) {
    await machine.type(`systemctl ${verb} holdfast`);
    const [failure, ...others] = await waitFor('the check fails', async () => {
      const rows = await failures();
      return rows.length > 0 ? rows : undefined;
    });
    assert.deepEqual([failure?.['Server'], others], ['mbx01-node3', []]);
    await machine.type(/as root: (.+)$/.exec(String(failure?.['Error']))?.[1] ?? assert.fail('no next step'));
    await waitFor('the check passes', async () => ((await failures()).length === 0 ? true : undefined));
    assert.equal(await machine.type('systemctl is-enabled holdfast'), 'enabled\n');
  }
}

async function limitsFollowTheTakeoverTime(machine: SystemdMachine) {
  const untilPeriod = (period: string) =>
    waitFor(`the watchdog's period is ${period}`, () =>
      machine.type(`systemctl show holdfast --value -p WatchdogUSec | grep -x '${period}'`),
    );
  await untilPeriod('20s');
  await machine.type(`holdfast Set-Cluster -TakeoverTime 19s ${DEMO}`);
  await untilPeriod('3min 20s');
}

/** The delay before the program runs is longer than the watchdog's period, as on a slow machine. */
async function slowStartIsSpared(machine: SystemdMachine) {
  const slow = "ExecStart=\nExecStart=/bin/sh -c 'sleep 21; exec holdfast host --data /var/lib/holdfast'";
  const restartWith = async (settings: string) => {
    await machine.type(`mkdir -p ${DROP_INS} && cat >${DROP_INS}/test.conf`, `[Service]\n${settings}\n`);
    await machine.type('systemctl daemon-reload && systemctl reset-failed && systemctl restart holdfast');
    await waitFor('the service listens', () => machine.type('ss -ltn | grep 127.0.0.5:'));
    assert.equal(await machine.type('systemctl show holdfast --value -p NRestarts'), '0\n');
  };
  await restartWith(slow);
  await restartWith('WatchdogSec=0');
  await machine.type(`rm ${DROP_INS}/test.conf && systemctl daemon-reload`);
}

/** Runs the maintainer scripts as dpkg does in an upgrade, which saves unpacking the package three times. */
async function upgradesRespectTheUnit(machine: SystemdMachine) {
  const upgrade = 'cd /var/lib/dpkg/info && ./holdfast.prerm upgrade 9 && ./holdfast.postinst configure 1';
  const stateAfter = async (line: string, scripts = upgrade) => {
    await machine.type(`systemctl reset-failed; ${line} && ${scripts}`);
    return await machine.type('echo $(systemctl is-enabled holdfast) $(systemctl is-active holdfast)');
  };
  assert.equal(await stateAfter('systemctl disable holdfast'), 'disabled active\n');
  assert.equal(await stateAfter('systemctl stop holdfast'), 'disabled inactive\n');
  const broken = `printf '[Service]\\nRestart=no\\nExecStart=\\nExecStart=/bin/false\\n' >${DROP_INS}/test.conf`;
  assert.equal(await stateAfter(`${broken} && systemctl enable holdfast`), 'enabled failed\n');
  assert.equal(await stateAfter('systemctl mask holdfast'), 'masked inactive\n');
  const install = '/var/lib/dpkg/info/holdfast.postinst configure';
  assert.equal(await stateAfter('true', install), 'masked inactive\n');
}

/** Its service dies, and later it hangs: both times systemd starts it again, and not in between. */
async function killAndStop(machine: SystemdMachine, untilUp: () => Promise<unknown>) {
  const show = async (name: string) => (await machine.type(`systemctl show holdfast --value -p ${name}`)).trim();
  const untilRestart = async (count: string): Promise<void> => {
    await waitFor('systemd has started it again', async () =>
      (await show('NRestarts')) === count && (await show('ActiveState')) === 'active' ? true : undefined,
    );
    await untilUp();
  };
  await machine.type('systemctl kill --signal SIGKILL holdfast');
  await untilRestart('1');
  const heard = await show('WatchdogTimestampMonotonic');
  await waitFor('systemd hears of the service', async () =>
    (await show('WatchdogTimestampMonotonic')) === heard ? undefined : true,
  );
  assert.equal(await show('NRestarts'), '1');
  await waitFor('the start is over', async () => ((await show('WatchdogUSec')) === '20s' ? true : undefined));
  await machine.type(`kill -STOP ${await show('MainPID')}`);
  await untilRestart('2');
}
