/**
 * Moves a node into the guest: Debian's package with its own unit, and the data folder on LUKS by the commands of
 * docs/guide/security.md. The cluster is formed natively before, which is many times quicker.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { projectRoot } from '../../scripts/source-tree.ts';
import type { Machines } from '../machines/machines.ts';
import { codeLines } from '../support/documents.ts';
import { DATA_DISK, GUEST, type Guest } from './guest.ts';

const PAGE = 'docs/guide/security.md';
const DATA = '/var/lib/holdfast';
const PASSPHRASE = 'echo a passphrase';
const KEY_FILE = '/etc/holdfast.key';
/** As docs/guide/floating-address.md requires. */
const DROP_IN = String.raw`[Service]\nAmbientCapabilities=CAP_NET_ADMIN\n`;

export async function moveNodeIntoGuest(machines: Machines, guest: Guest, debianPackage: string): Promise<void> {
  await machines.stop(GUEST);
  for (const card of ['eth0', 'eth1']) machines.lab.pull(GUEST, card);
  await guest.powerOn();
  await guest.bootId();
  await guest.type('cat >holdfast.deb && dpkg --install holdfast.deb', `cat '${debianPackage}'`);
  await encryptDataFolder(guest);
  await guest.type(`printf '${DROP_IN}' >/etc/systemd/system/holdfast.service.d/address.conf`);
  const folder = `tar --create --gzip --directory '${machines.folder(GUEST)}' .`;
  await guest.type(`tar --extract --gzip --directory ${DATA} && chown -R holdfast: ${DATA} && sync`, folder);
  await guest.type('systemctl daemon-reload && systemctl start --no-block holdfast');
}

/** With the page's key file, so that the guest starts unattended. */
async function encryptDataFolder(guest: Guest): Promise<void> {
  const lines = codeLines(PAGE, readFileSync(join(projectRoot, PAGE), 'utf8')).map(({ line }) => line);
  assert.equal(lines.shift(), 'apt install cryptsetup', 'the image has only this step of the page');
  const steps = [
    `umask 077 && head --bytes 64 /dev/urandom >${KEY_FILE}`,
    ...lines.map((line) => line.replace(' none luks', ` ${KEY_FILE} luks`)),
    `cryptsetup luksAddKey /dev/sdb ${KEY_FILE}`,
  ];
  for (const line of steps) await guest.type(line.replaceAll('/dev/sdb', DATA_DISK), PASSPHRASE);
}

export async function assertRunsOnLuks(guest: Guest): Promise<void> {
  assert.equal(await guest.type(`lsblk --noheadings --output TYPE $(findmnt -no SOURCE ${DATA})`), 'crypt');
  assert.equal(await guest.type('systemctl is-active holdfast'), 'active');
}
