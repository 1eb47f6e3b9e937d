import assert from 'node:assert/strict';
import { test } from 'node:test';
import { defaultInternetSettings } from '../../settings/internet-settings.ts';
import { withOpenPorts } from '../../settings/switched-protocols.ts';
import type { HostCondition } from '../context.ts';
import { publicPorts } from '../internet/public-services.ts';
import { isServingMail } from '../monitoring/host-checks.ts';
import { execute } from '../registry.ts';
import { FakeCluster } from '../testing/fake-cluster.ts';

const run = (cluster: FakeCluster, command: string, parameters: Record<string, unknown> = {}) =>
  execute(cluster, { command, parameters }, 'Server Administrator');

test('pop settings: off at first, and a change keeps the other values', async () => {
  const cluster = new FakeCluster();
  const shown = async () => (await run(cluster, 'Get-PopSettings')).rows[0];
  assert.equal((await shown())?.['Enabled'], false);
  await assert.rejects(run(cluster, 'Set-PopSettings'), { code: 'NothingToSet' });
  await run(cluster, 'Set-PopSettings', { Enabled: true });
  await run(cluster, 'Set-PopSettings', { MaxConnections: 9 });
  assert.deepEqual(await shown(), {
    Enabled: true,
    MaxConnections: 9,
    MaxConnectionFromSingleIP: 200,
    TrustedAddresses: [],
  });
});

test('pop settings: a port that cannot be opened does not take its host from a load balancer', () => {
  const doors = [{ role: 'access', faults: [], lost: [], portFaults: ['POP3 at 192.0.2.1:110: in use'] }];
  assert.equal(isServingMail({ doors } as unknown as HostCondition, ['First']), true);
});

test('switched ports: follow the IMAP port unless the file names them, and are public only where they are on', () => {
  const own = { smtp: 2025, submission: 2587, imap: 2143, imaps: 2993, api: 2080, pop3s: 9995, sieve: 9190 };
  const open = withOpenPorts(own, { pop: { isEnabled: true }, manageSieve: { isEnabled: false } });
  assert.deepEqual([open.pop3, open.pop3s, open.sieve], [2110, 9995, undefined]);
  const behindNat = publicPorts({ ...defaultInternetSettings, publicAddresses: ['198.51.100.7'] }, open);
  assert.deepEqual([behindNat.pop3, behindNat.pop3s, behindNat.sieve], [110, 995, undefined]);
});

test('self-service settings: the link for passwords is one of the web, or none', async () => {
  const cluster = new FakeCluster();
  const set = (ChangePasswordUrl: string) => run(cluster, 'Set-SelfServiceSettings', { ChangePasswordUrl });
  const shown = async () => (await run(cluster, 'Get-SelfServiceSettings')).rows[0];
  for (const url of ['javascript:alert(1)', 'id.example.test', 'https://a b', 'https://['])
    await assert.rejects(set(url), { code: 'ParameterInvalid' });
  await set('https://id.example.test/password?next=1');
  assert.deepEqual(await shown(), {
    Enabled: false,
    JmapEnabled: false,
    DavEnabled: false,
    ChangePasswordUrl: 'https://id.example.test/password?next=1',
    RequirePasswordConfirmation: false,
  });
  await set('none');
  assert.equal((await shown())?.['ChangePasswordUrl'], null);
});

test('self-service settings: JMAP: stays off until it is turned on', async () => {
  const cluster = new FakeCluster();
  const set = () => run(cluster, 'Set-SelfServiceSettings', { JmapEnabled: true });
  const shown = async () => (await run(cluster, 'Get-SelfServiceSettings')).rows[0]?.['JmapEnabled'];
  assert.equal(await shown(), false);
  await set();
  assert.equal(await shown(), true);
});

test('self-service settings: password confirmation: is stored and shown', async () => {
  const cluster = new FakeCluster();
  const set = () => run(cluster, 'Set-SelfServiceSettings', { RequirePasswordConfirmation: true });
  await set();
  assert.equal((await run(cluster, 'Get-SelfServiceSettings')).rows[0]?.['RequirePasswordConfirmation'], true);
});
