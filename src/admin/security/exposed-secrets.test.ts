import assert from 'node:assert/strict';
import { test } from 'node:test';
import { temporaryProblem } from '../../base/problem.ts';
import type { Method } from '../../base/wire/method.ts';
import type { RegisterDocument } from '../../cluster/register/register-document.ts';
import { parametersOf } from '../parameters/parameters.ts';
import { execute, registry } from '../registry.ts';
import { FakeCluster } from '../testing/fake-cluster.ts';
import { exposedSecrets } from './exposed-secrets.ts';

const USERS = "Users' password hashes and one-time code secrets";

/** `stored`: what the storage group answers, by method. Absent: it is offline. */
function clusterWith(settings: Partial<RegisterDocument>, stored?: Readonly<Record<string, unknown>>): FakeCluster {
  const cluster = new FakeCluster();
  const document = { ...cluster.document(), ...settings };
  return Object.assign(cluster, {
    document: () => document,
    hostConditions: async () => [],
    acceptorReports: async () => [],
    askActiveCopy: async (_group: string, { name }: Method) => {
      if (stored === undefined) throw temporaryProblem('NotActive', 'Cannot ask: no copy is active');
      return stored[name] ?? null;
    },
  });
}

const nothing = { 'dkim-keys': [], 'send-connectors': [], 'people-settings': { settings: null } };

test('exposed secrets: a cluster without any: only the hashes of its users; an offline storage group is named', async () => {
  assert.deepEqual(
    (await exposedSecrets(clusterWith({}, nothing))).map(({ Secret }) => Secret),
    [USERS],
  );
  assert.match((await exposedSecrets(clusterWith({})))[0]?.Secret ?? '', /no storage group answers/);
});

test('exposed secrets: a cluster with many: each is listed, and its remedy has only commands and parameters that exist', async () => {
  const cluster = clusterWith(
    {
      archive: {
        to: 's3://mail',
        accessKeyId: 'AKIA',
        sealedKey: 'k',
        sealedToken: 't',
        history: 'h',
        keepMs: 1,
        sinceMs: 1,
      },
      internet: { acme: { directory: 'https://ca.test', contact: '', thumbprint: '' } },
      transport: { sealedSpamPassword: 's' },
      alerts: { sealedRelayPassword: 'p', sealedWebhook: 'w', sealedCommand: 'c' },
      administrators: { anna: { role: 'all', credential: 'hash' } },
    },
    {
      'dkim-keys': [{ domain: 'example.test', selector: 's1', algorithm: 'rsa' }],
      'send-connectors': [
        { name: 'direct', user: null },
        { name: 'relay', user: 'me' },
        { name: 'm365', user: 'me', oauth: {} },
      ],
      'people-settings': { settings: { user: 'reader', password: 'never shown' } },
      'openid-provider': { clientId: 'mail' },
    },
  );
  const rows = await exposedSecrets(cluster);
  assert.deepEqual(
    rows.map(({ Secret }) => Secret),
    [
      'S3 access key AKIA',
      'Key of the archive s3://mail',
      'ACME account and certificate keys',
      'DKIM key s1 of example.test',
      'Smarthost login of relay',
      'Smarthost login of m365',
      'LDAP password of reader',
      'OpenID client secret of mail',
      "Password of rspamd's controller",
      'Password of the relay for alerts',
      'URL of the webhook for alerts',
      'Any secret in the command for alerts',
      'Password hash of anna',
      USERS,
    ],
  );
  for (const line of rows.flatMap(({ Remedy }) => Remedy.split('; ')).filter((each) => /^\w+-\w/.test(each))) {
    const [name = '', ...words] = line.split(' ');
    const known = parametersOf(registry.find(name)).map((each) => `-${each.name}`);
    assert.deepEqual(
      words.filter((word) => word.startsWith('-') && !known.includes(word)),
      [],
      line,
    );
  }
});

test('update credentials: without the shell: refused with the next step', async () => {
  const run = (cluster: FakeCluster) =>
    execute(cluster, { command: 'Update-ClusterCredentials', parameters: {} }, 'Server Administrator');
  await assert.rejects(run(clusterWith({})), { code: 'ShellNeeded' });
});
