import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseRegisterDocument } from '../../../cluster/register/document-schema.ts';
import { withoutSecrets } from '../../../settings/alert-settings.ts';
import type { Permission } from '../../permissions.ts';
import { execute, registry } from '../../registry.ts';
import { FakeCluster } from '../../testing/fake-cluster.ts';

const LOGIN = { Relay: 'smtp.example.net:587', RelayUser: 'me', RelayPassword: 'hush hush' };

function world() {
  const cluster = new FakeCluster();
  const run = async (command: string, parameters: object = {}, role: Permission = 'Server Administrator') =>
    (await execute(cluster, { command, parameters }, role)).rows;
  const set = (parameters: object) => run('Set-AlertSettings', parameters);
  return { cluster, run, set, get: async () => (await run('Get-AlertSettings'))[0] ?? assert.fail() };
}

test('alert settings: set, changed in part and cleared: the rest stays, and no secret is stored or shown', async () => {
  const { cluster, set, get } = world();
  await set({
    Mail: ['a@far.test', 'a@far.test'],
    ...LOGIN,
    Webhook: ' https://u:hush@chat.test/hush ',
    Command: 'hush',
  });
  await set({ Relay: 'SMTP.example.net:2465', RelayImplicitTls: true });
  const { Mail, RelayUser, RelayImplicitTls, Webhook, Command } = await get();
  assert.deepEqual(
    [Mail, RelayUser, RelayImplicitTls, Webhook, Command],
    [['a@far.test'], 'me', true, 'https://chat.test/…', '(hidden)'],
  );
  assert.doesNotMatch(JSON.stringify([await get(), parseRegisterDocument(await cluster.register())]), /hush/);
  await set({ Mail: ['none'], Relay: 'none', Webhook: 'None', Command: 'none' });
  assert.deepEqual((await cluster.register()).alerts, {});
  for (const [NotifyPostmaster, alerts, said] of [
    ['Never', { postmaster: 'Never' }, /^Warning: alerts have no destination/],
    ['Always', { postmaster: 'Always' }, /^Test-Alert/],
    ['Auto', {}, /^Test-Alert/],
  ] as const) {
    await set({ NotifyPostmaster });
    assert.deepEqual(
      [(await get())['NotifyPostmaster'], (await cluster.register()).alerts],
      [NotifyPostmaster, alerts],
    );
    assert.match(cluster.progress.at(-1) ?? '', said);
  }
});

test('alert settings: wrong values, half a login, a lower role: refused, and nothing changes', async () => {
  const { cluster, run, set } = world();
  await assert.rejects(set({ RelayUser: 'me', RelayPassword: 'x' }), /Add -Relay/);
  await assert.rejects(set({ ...LOGIN, RelayPassword: undefined }), /Give -RelayUser and -RelayPassword/);
  await set(LOGIN);
  const before = (await cluster.register()).alerts;
  await assert.rejects(set({ Relay: 'other.example.net:587' }), /password is for another relay/);
  await assert.rejects(set({}), /nothing was given/);
  await assert.rejects(set({ Webhook: 'ftp://chat.test/hush' }), { message: /^(?!.*hush).*https:/ });
  for (const wrong of [{ Mail: ['a@b.test\r\nBcc: c@d.test'] }, { From: 'x' }, { Relay: 'smtp://x' }, { Command: '' }])
    await assert.rejects(set(wrong), { code: 'ParameterInvalid' });
  for (const command of ['Set-AlertSettings', 'Test-Alert'])
    await assert.rejects(run(command, {}, 'Recipient Administrator'), { code: 'PermissionDenied' });
  assert.deepEqual((await cluster.register()).alerts, before);
});

test('alert settings: holdfast.yaml has some too: each key is shown as in effect or overridden', async () => {
  const { cluster, set, get } = world();
  const alertFile = withoutSecrets({ mail: ['old@far.test'], webhook: 'https://chat.test/hush' });
  cluster.conditions['hub1'] = { doors: [{ role: 'access', faults: [], lost: [], sendsAlerts: true, alertFile }] };
  await set({ Mail: ['new@far.test'] });
  assert.ok(cluster.progress.some((line) => /^Warning: alerts\.mail .* of hub1 is overridden/.test(line)));
  assert.deepEqual((await get())['FileSettings'], [
    'hub1: mail old@far.test (overridden)',
    'hub1: webhook https://chat.test/… (in effect)',
  ]);
});

test('Test-Alert: without a quorum: it lists failures first and fails, also for a host that is down', async (t) => {
  const { cluster, run } = world();
  t.mock.method(cluster, 'register', () => assert.fail('There is no quorum'));
  cluster.answers['test-alert'] = [];
  await assert.rejects(run('Test-Alert'), /no destination\. Run Set-AlertSettings/);
  await assert.rejects(run('Test-Alert', { Server: 'nobody' }), { code: 'HostNotFound' });
  cluster.answers['test-alert'] = [
    { destination: 'webhook', error: null },
    { destination: 'mail to a@far.test', error: '550 no' },
  ];
  const rows = await run('Test-Alert', { Server: 'HUB1' });
  assert.deepEqual(rows.map(Object.values), [
    ['hub1', 'mail to a@far.test', '*FAILED*', '550 no'],
    ['hub1', 'webhook', 'Sent', null],
  ]);
  const { isFailure } = registry.find('Test-Alert');
  assert.deepEqual([isFailure?.({}, rows), isFailure?.({}, rows.slice(1))], [true, false]);
  cluster.silentHosts.add('hub1');
  assert.match(String((await run('Test-Alert'))[0]?.['Error']), /Cannot reach hub1/);
});

test('Test-Alert: a host that is only a witness: it is tested too, and one that would stay silent gets a warning', async (t) => {
  const { cluster, run } = world();
  const { configuration } = cluster;
  const hosts = [...configuration.hosts, { name: 'w1', roles: ['witness'] }];
  t.mock.getter(cluster, 'configuration', () => ({ ...configuration, hosts }));
  cluster.answers['test-alert'] = [{ destination: 'webhook', error: null }];
  const servers = async () => (await run('Test-Alert')).map((row) => [row['Server'], row['Result']].join(' '));
  cluster.answers['test-witness-alert'] = [{ destination: 'webhook', error: 'no route' }];
  assert.deepEqual(await servers(), ['w1 *FAILED*', 'hub1 Sent']);
  cluster.answers['test-witness-alert'] = [];
  assert.deepEqual(await servers(), ['hub1 Sent']);
  assert.match(
    cluster.progress.at(-1) ?? '',
    /^Warning: w1 cannot report an outage of all nodes: it has no destination/,
  );
});
