/** What the hardened unit must go on allowing, below systemd. going-live.test.ts has the fence command. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { waitFor } from '../support/wait.ts';
import { folderWithPackage, SystemdMachine, skipWithoutSystemd } from './systemd-machine.ts';

const GROUP = "'First Storage Group'";
const MOUNT = 'mount --no-mtab --bind /srv/san /mnt/sales';
const UNMOUNT = '! test -e /mnt/sales/mail || umount --no-mtab /mnt/sales';
const ADDRESS_COMMAND = `#!/bin/sh\nip address $(echo "$1" | sed s/remove/del/) "$2/32" dev lo || true\n`;

test('packages: in the sandbox of the unit, backups, second disks, and alert, address and attach commands work', {
  skip: skipWithoutSystemd,
}, async (t) => {
  const machine = await SystemdMachine.start(t, 'machine', await folderWithPackage(t));
  const until = (line: string) => waitFor(line, () => machine.type(line));
  await machine.type('dpkg --force-depends --install holdfast.deb && mount --make-rshared /');
  const [, exposure = ''] =
    /exposure level for holdfast.service: ([\d.]+)/.exec(await machine.type('systemd-analyze security holdfast')) ?? [];
  assert.ok(Number(exposure) < 4, exposure);
  await machine.type('ip link add eth0 type veth peer eth1 && ip address add 192.0.2.11/24 dev eth0');
  await machine.type('ip link set eth0 up && ip link set eth1 up');
  await machine.type('systemctl disable holdfast');
  await machine.type('holdfast setup --domain example.org --admin anna', 'a console password\na mailbox password\n');
  assert.equal(await machine.type('systemctl is-enabled holdfast'), 'enabled\n');
  await machine.type('install -d -o holdfast /srv/backup /srv/disk2 /srv/said /srv/san /srv/san/mail /mnt/sales');

  await machine.type(`holdfast Backup-StorageGroup ${GROUP} -Path /srv/backup`);
  await machine.type(`holdfast Enable-StorageGroupCopy ${GROUP} -CopyLogFolderPath /srv/disk2/first`);
  await until('holdfast Get-StorageGroupCopyStatus | grep Healthy');

  await machine.type('cat >>/var/lib/holdfast/holdfast.yaml', 'alerts:\n  command: cat >>/srv/said/alert\n');
  const dropIn = '/etc/systemd/system/holdfast.service.d';
  const rights = '[Service]\nAmbientCapabilities=CAP_NET_ADMIN CAP_SYS_ADMIN\n';
  await machine.type(`mkdir -p ${dropIn} && cat >${dropIn}/rights.conf && systemctl daemon-reload`, rights);
  await machine.type('systemctl restart holdfast');
  await until('test -s /srv/said/alert');

  await until('holdfast Get-ClusteredMailboxServerStatus | grep "State .*: Online$"');
  await machine.type('cd /usr/local/bin && cat >move-address && chmod 755 move-address', ADDRESS_COMMAND);
  await machine.type(
    'holdfast Set-ClusteredMailboxServer mbx01 -Address 192.0.2.20 -AddressCommand /usr/local/bin/move-address',
  );
  await until('ip address show dev lo | grep 192.0.2.20');

  await machine.type(MOUNT);
  const commands = `-AttachCommand '${MOUNT}' -DetachCommand '${UNMOUNT}' -FenceCommand false`;
  await machine.type(`holdfast New-StorageGroup Sales -SharedStoragePath /mnt/sales/mail ${commands}`);
  await until('holdfast Backup-StorageGroup Sales -Path /srv/backup');
});
