import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Row } from '../../command.ts';
import { execute } from '../../registry.ts';
import { FakeCluster } from '../../testing/fake-cluster.ts';

async function run(
  cluster: FakeCluster,
  command: string,
  parameters: Record<string, unknown> = {},
): Promise<readonly Row[]> {
  return (await execute(cluster, { command, parameters }, 'Server Administrator')).rows;
}

interface GivenKey {
  readonly publicKey: string;
  readonly privateKey: string;
}

function lastKey(cluster: FakeCluster): GivenKey {
  const body = cluster.lastCopyRequest() as { key: GivenKey } | undefined;
  assert.ok(body);
  return body.key;
}

const KEY = { domain: 'example.test', algorithm: 'rsa', publicKey: 'AAAA', signing: 'Auto' };

test('dkim keys: New-DkimKey: prints the line for DNS, the secret half goes to the copy alone', async () => {
  const cluster = new FakeCluster();
  cluster.copyAnswers['dkim-keys'] = [];
  for (const [algorithm, characters] of [
    ['rsa', 392],
    ['ed25519', 44],
  ] as const) {
    const [row] = await run(cluster, 'New-DkimKey', { Domain: 'Example.test', Selector: 'S1', Algorithm: algorithm });
    const key = lastKey(cluster);
    assert.match(key.privateKey, /^-----BEGIN PRIVATE KEY-----\n/);
    assert.equal(key.publicKey.length, characters);
    assert.equal(row?.['DnsName'], 's1._domainkey.example.test');
    assert.equal(row?.['DnsText'], `v=DKIM1; k=${algorithm}; p=${key.publicKey}`);
    assert.equal(row?.['Signs'], false, 'its line is not in DNS yet');
    assert.doesNotMatch(JSON.stringify(row), /PRIVATE/);
  }
});

test('dkim keys: rotation: which one signs follows DNS, and can be told', async () => {
  const cluster = new FakeCluster();
  cluster.copyAnswers['dkim-keys'] = [
    { ...KEY, selector: 'old', createdMs: 1_000 },
    { ...KEY, selector: 'new', createdMs: 2_000, publicKey: 'BBBB' },
  ];
  const signing = async () =>
    (await run(cluster, 'Get-DkimKey')).map((row) => [row['Selector'], row['Published'], row['Signs']]);
  cluster.internet.records['TXT old._domainkey.example.test'] = ['v=DKIM1; p=AAAA'];
  assert.deepEqual(await signing(), [
    ['new', false, false],
    ['old', true, true],
  ]);
  cluster.internet.records['TXT new._domainkey.example.test'] = ['v=DKIM1; p=BBBB'];
  cluster.internet.records['TXT old._domainkey.example.test'] = null;
  assert.deepEqual(await signing(), [
    ['new', true, true],
    ['old', null, false],
  ]);
  await assert.rejects(run(cluster, 'Set-DkimKey', { Domain: 'example.test', Signing: 'Never' }), {
    code: 'NameAmbiguous',
  });
  await run(cluster, 'Set-DkimKey', { Domain: 'example.test', Selector: 'NEW', Signing: 'Never' });
  assert.deepEqual(lastKey(cluster), {
    ...KEY,
    selector: 'new',
    createdMs: 2_000,
    publicKey: 'BBBB',
    signing: 'Never',
  });
  await run(cluster, 'Remove-DkimKey', { Domain: 'example.test', Selector: 'old' });
  assert.deepEqual(cluster.lastCopyRequest(), { domain: 'example.test', selector: 'old', key: null });
});

test('dkim keys: what cannot be: refused by name, with what is there', async () => {
  const cluster = new FakeCluster();
  cluster.copyAnswers['dkim-keys'] = [{ ...KEY, selector: 's1', createdMs: 1_000 }];
  const make = (given: Record<string, unknown>) => run(cluster, 'New-DkimKey', { Domain: 'example.test', ...given });
  await assert.rejects(make({ Selector: 's1' }), { code: 'DkimKeyExists' });
  await assert.rejects(make({ Domain: 'elsewhere.test' }), { code: 'DomainNotAccepted' });
  for (const Selector of ['a.b', 'a b', 's;p=', '-a', 'x'.repeat(64)])
    await assert.rejects(make({ Selector }), { code: 'ParameterInvalid' });
  for (const Domain of ['anna@example.test', 'example', 'a/b.test', ''])
    await assert.rejects(make({ Domain }), { code: 'ParameterInvalid' });
  await assert.rejects(run(cluster, 'Remove-DkimKey', { Domain: 'example.test', Selector: 's2' }), /There are: s1/);
  await assert.rejects(run(cluster, 'Remove-DkimKey', { Domain: 'other.test' }), { code: 'DkimKeyNotFound' });
});
