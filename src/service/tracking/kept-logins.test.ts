import assert from 'node:assert/strict';
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import {
  DELEGATE_SUFFIX,
  forgetLoginsMethod,
  lastLoginsMethod,
  RECENT_LOGINS,
  recentLoginsMethod,
} from '../../admin/recipients/sign-in/login-methods.ts';
import { HOUR_MS } from '../../base/units.ts';
import { hostFiles } from '../../platform/config/cluster-files.ts';
import { RecordHosts } from './testing/record-hosts.ts';

const ANNA = 'anna@example.test';

async function placesAt(hosts: RecordHosts, host: string, ...names: string[]) {
  return (await hosts.ask(host, lastLoginsMethod, names)).map((login) => login?.from);
}

test('kept logins: every host is replaced in turn: the logins of thousands are still known', async (t) => {
  const hosts = new RecordHosts(t, 'a', 'b');
  const guids = Array.from({ length: 1_500 }, (_, index) => `${index}`);
  for (const guid of guids) hosts.host('a').frontEnd.note(`${guid}@example.test`, guid, { guid });
  await hosts.pass();
  for (const host of hosts.members) {
    hosts.loseDisk(host);
    hosts.start(host);
    await hosts.pass();
  }
  hosts.evict('a');
  assert.deepEqual(await placesAt(hosts, 'b', ...guids), guids);
});

test('kept logins: the partner is down, and a file is torn: all hosts end with each login once', async (t) => {
  const hosts = new RecordHosts(t, 'a', 'b', 'c');
  hosts.running.delete('b');
  for (const from of ['office', 'phone', 'office']) {
    hosts.host('a').frontEnd.note(ANNA, from, { guid: '1' });
    await hosts.pass();
  }
  hosts.evict('a');
  appendFileSync(hostFiles.keptLogins(hosts.folderOf('c')), '{"atMs":1,"fr');
  for (const host of hosts.members) hosts.start(host);
  await hosts.pass();
  for (const host of hosts.members) {
    const logins = await hosts.ask(host, recentLoginsMethod, { guid: '1', addresses: [] });
    assert.deepEqual(
      logins.map(({ from }) => from),
      ['office', 'phone'],
    );
  }
});

test("kept logins: delegates log in from many places: the owner's last login stays hers", async (t) => {
  const hosts = new RecordHosts(t, 'a', 'b');
  const { frontEnd } = hosts.host('a');
  frontEnd.note(ANNA, 'home', { guid: '1' });
  for (let place = 1; place <= 2 * RECENT_LOGINS; place++) {
    hosts.clock.skip(1);
    frontEnd.note(ANNA, `desk ${place}`, { guid: '1', delegate: 'bo@example.test' });
  }
  await hosts.pass();
  for (const host of hosts.members)
    assert.deepEqual(await placesAt(hosts, host, '1', ANNA, `1${DELEGATE_SUFFIX}`), ['home', 'home', 'desk 40']);
});

test('kept logins: a mailbox is erased while a host is down: no host keeps or returns its logins', async (t) => {
  const hosts = new RecordHosts(t, 'a', 'b', 'c');
  hosts.host('a').frontEnd.note(ANNA, 'home', { guid: '1' });
  hosts.host('a').frontEnd.note('bo@example.test', 'desk', { guid: '2' });
  await hosts.pass();
  const [login] = hosts.host('a').frontEnd.all();
  hosts.running.delete('a');
  await hosts.ask('b', forgetLoginsMethod, { guid: '1' });
  hosts.start('a');
  for (const _ of hosts.members) await hosts.pass();
  hosts.start('a');
  hosts.host('a').frontEnd.merge(login ? [login] : []);
  await hosts.pass(HOUR_MS);
  for (const host of hosts.members) {
    assert.deepEqual(await placesAt(hosts, host, '1', ANNA, '2'), [undefined, undefined, 'desk']);
    assert.doesNotMatch(readFileSync(hostFiles.keptLogins(hosts.folderOf(host)), 'utf8'), /anna|home/);
  }
  hosts.host('a').frontEnd.note(ANNA, 'restored', { guid: '1' });
  await hosts.pass();
  assert.deepEqual(await placesAt(hosts, 'b', '1'), ['restored']);
});

test('kept logins: during a rolling upgrade: nothing is sent until the level is raised', async (t) => {
  const hosts = new RecordHosts(t, 'a', 'b');
  hosts.mayCopy = false;
  hosts.host('a').frontEnd.note(ANNA, 'home', { guid: '1' });
  await hosts.pass();
  assert.equal(existsSync(hostFiles.keptLogins(hosts.folderOf('b'))), false);
  hosts.mayCopy = true;
  await hosts.pass();
  assert.deepEqual(await placesAt(hosts, 'b', '1'), ['home']);
});
