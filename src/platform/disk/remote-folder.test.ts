import assert from 'node:assert/strict';
import { test } from 'node:test';
import { remoteDiskOf } from './remote-folder.ts';

const MOUNTS = String.raw`/dev/sda1 / ext4 rw 0 0
server:/mail /mnt/mail nfs4 rw 0 0
//server/more /mnt/more\040mail cifs rw 0 0
/dev/sdb1 /mnt/mail/own xfs rw 0 0
server:/old /disk2 nfs rw 0 0
/dev/sdc1 /disk2 ext4 rw 0 0
`;

test("remote folder: the nearest mount decides, and of two on one point the later: another machine's disk is named", () => {
  const found = ['/mnt/mail', '/mnt/mail/a/b', '/mnt/more mail/x', '/mnt/mail/own/x', '/mnt/mailbox', '/disk2/x', '/x'];
  assert.deepEqual(
    found.map((path) => remoteDiskOf(path, MOUNTS)),
    ['nfs4 server:/mail', 'nfs4 server:/mail', 'cifs //server/more', undefined, undefined, undefined, undefined],
  );
  assert.equal(remoteDiskOf('/x', ''), undefined);
});
