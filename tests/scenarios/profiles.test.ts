/** Profiles where they leave the commands: in the audit log, and in an export. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { registry } from '../../src/admin/registry.ts';
import { GROUP } from '../../src/admin/testing/fake-cluster.ts';
import { hostingWorld } from '../../src/admin/testing/hosting-world.ts';
import { photoOf } from '../../src/mail/testing/photos.ts';
import { loggedParts } from '../../src/service/audit/audited-command.ts';
import { csvOf } from '../../src/web/console/csv.ts';

test('profiles: the audit log: it has the texts, and no photo', () => {
  const logged = (command: string, parameters: object) => JSON.stringify(loggedParts({ command, parameters }));
  assert.match(logged('Set-User', { Title: 'Buyer' }), /Buyer/);
  assert.ok(logged('Set-UserPhoto', { PictureData: photoOf(1) }).length < 100);
});

test('profiles: exported as CSV and imported again: no text is a formula, and none changes', async () => {
  const { hoster } = hostingWorld();
  const Identity = 'anna@own.test';
  await hoster('New-Mailbox', { Identity, StorageGroup: GROUP });
  await hoster('Set-User', { Identity, Title: '=1+1;-2', Phone: '+49 30 1', Office: '"B", 2' });
  const FromCsv = csvOf(registry.find('Get-User').columns, await hoster('Get-User'));
  assert.doesNotMatch(FromCsv, /[,;]"?[=+-]/);
  assert.deepEqual(await hoster('New-Mailbox', { FromCsv }), []);
});
