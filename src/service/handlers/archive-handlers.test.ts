/** The commands that set up the archive, with the nodes' real handlers on real folders. */

import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { execute } from '../../admin/registry.ts';
import { FakeCluster } from '../../admin/testing/fake-cluster.ts';
import { Problem } from '../../base/problem.ts';
import { DAY_MS } from '../../base/units.ts';
import { hostFiles } from '../../platform/config/cluster-files.ts';
import { openSetting, sealSetting } from '../../platform/config/sealed-setting.ts';
import { newKey, writeKeyRing } from '../../platform/config/secrets-key.ts';
import { machineClock } from '../../platform/process/machine.ts';
import { rereadSettings } from '../../processes/common/local-settings.ts';
import { notedArchive } from '../../processes/copy/copy-archive.ts';
import { keyFileText } from '../../replication/archive/archive-key.ts';
import { archiveHandlers } from './archive-handlers.ts';

const [KEY, OTHER_KEY] = [keyFileText(Buffer.alloc(32, 1)), keyFileText(Buffer.alloc(32, 2))];

class Site extends FakeCluster {
  readonly root: string;
  readonly store: string;
  identity = { id: 'a'.repeat(32), name: 'north' };
  /** What the second node has under the store's path, if that is no share. */
  ownDisk: string | undefined;

  constructor(t: TestContext) {
    super();
    this.root = mkdtempSync(join(tmpdir(), 'holdfast-archive-answers-'));
    t.after(() => rmSync(this.root, { recursive: true }));
    this.store = join(this.root, 'share', 'mail');
    mkdirSync(dirname(hostFiles.heartbeatKey(this.root)), { recursive: true });
    writeFileSync(hostFiles.heartbeatKey(this.root), 'what all hosts have');
  }

  override document() {
    return { ...super.document(), clusterId: this.identity.id };
  }

  override async answerHost(host: string, method: string, body: object): Promise<unknown> {
    const told = await super.answerHost(host, method, body);
    const copies = { remote: () => assert.fail('no copy is asked') };
    const parts = { config: { cluster: this.identity }, dataFolder: this.root, clock: machineClock, copies };
    const response = archiveHandlers(parts).find((each) => each.method.name === method);
    const seen = host === 'mbx01-node2' && this.ownDisk !== undefined ? { ...body, to: this.ownDisk } : body;
    return response === undefined
      ? told
      : ((await response.carryOut(seen, { caller: 'node1', onProgress: () => undefined })) ?? {});
  }

  async run(command: string, parameters: object = {}): Promise<void> {
    await execute(this, { command, parameters }, 'Server Administrator');
  }

  enable(parameters: object = {}): Promise<void> {
    return this.run('Enable-Archive', { To: this.store, KeyFile: KEY, ...parameters });
  }

  get histories(): readonly string[] {
    return readdirSync(this.store).filter((name) => name !== '.unfinished');
  }

  get warnings(): string {
    return this.progress.filter((line) => line.startsWith('Warning')).join('\n');
  }
}

test('enable archive: a share: each node tries it, and the register has the history and no key', async (t) => {
  const site = new Site(t);
  await site.enable();
  const { archive } = site.document();
  assert.deepEqual([archive?.to, [archive?.history], archive?.keepMs], [site.store, site.histories, 30 * DAY_MS]);
  const tried = site.asked.filter(({ method }) => method === 'reach-history').map(({ to }) => to);
  assert.deepEqual([tried, site.warnings], [['mbx01-node1', 'mbx01-node2'], '']);
  assert.doesNotMatch(JSON.stringify(archive), /01010101/);
});

test('enable archive: given again: other settings are taken, another place or key is refused', async (t) => {
  const site = new Site(t);
  await site.enable({ Keep: '90d' });
  const before = site.document().archive;
  await site.enable({ To: `${site.store}/`, KeyFile: `my note\r\n${KEY.toUpperCase()}` });
  await assert.rejects(site.enable({ KeyFile: OTHER_KEY }), { code: 'ArchiveEnabled', message: /another key/ });
  await assert.rejects(site.enable({ To: site.root }), { code: 'ArchiveEnabled', message: /change the place/ });
  assert.deepEqual(site.document().archive, before);
  await site.enable({ Keep: '100' });
  assert.deepEqual(site.document().archive, { ...before, keepMs: 100 * DAY_MS });
  assert.equal(site.histories.length, 1);
});

test('enable archive: the folder is a local disk of each node: refused, and no empty history stays', async (t) => {
  const site = new Site(t);
  site.ownDisk = join(site.root, 'own');
  await assert.rejects(site.enable(), /mbx01-node2 cannot use it.*is missing.*one share/);
  mkdirSync(site.ownDisk);
  await assert.rejects(site.enable(), /mbx01-node2 cannot use it.*not visible there.*one share/);
  assert.deepEqual([site.document().archive, site.histories], [undefined, []]);
});

test('enable archive: a node is down: a warning; all are: refused', async (t) => {
  const site = new Site(t);
  site.silentHosts.add('mbx01-node1').add('mbx01-node2');
  await assert.rejects(site.enable(), { code: 'HostsSilent' });
  site.silentHosts.delete('mbx01-node2');
  await site.enable();
  assert.match(site.warnings, /mbx01-node1 does not answer/);
});

test('enable archive: two administrators at once: one history is named, and the other is taken away', async (t) => {
  const site = new Site(t);
  const ends = await Promise.allSettled([site.enable(), site.enable({ KeyFile: OTHER_KEY })]);
  assert.deepEqual(ends.map(({ status }) => status).sort(), ['fulfilled', 'rejected']);
  assert.deepEqual(site.histories, [site.document().archive?.history]);
});

test('enable archive: the register fails: the history goes only if it is certain that nothing names it', async (t) => {
  const site = new Site(t);
  for (const [code, left] of Object.entries({ NoQuorum: 0, OutcomeUnknown: 1 })) {
    site.changeRegister = () => Promise.reject(new Problem(code, code));
    await assert.rejects(site.enable(), { code });
    assert.equal(site.histories.length, left);
  }
});

test('enable archive: other clusters have the same path: a warning, with this key or another', async (t) => {
  const north = new Site(t);
  await north.enable();
  for (const [KeyFile, warning] of [
    [KEY, /archive of another cluster \(north\)/],
    [OTHER_KEY, /that this key does not open/],
  ] as const) {
    const south = new Site(t);
    south.identity = { id: 'b'.repeat(32), name: 'south' };
    await south.enable({ To: north.store, KeyFile });
    assert.match(south.warnings, warning);
  }
  assert.equal(north.histories.length, 3);
});

test('enable archive: bad input: refused before anything is written, without a word of a secret', async (t) => {
  const site = new Site(t);
  const refusals = [
    [{ KeyFile: 'a secret of another kind' }, /no whole line/],
    [{ KeyFile: KEY.replace('0101', '0102') }, /checksum is wrong/],
    [{ To: 'relative/folder' }, /neither s3/],
    [{ To: 's3://id:secret@bucket/path' }, /credentials in it/],
    [{ To: 's3://bucket/path' }, /needs its access key ID/],
    [{ Region: 'eu-central-1' }, /a folder has no endpoint/],
    [{ SecretAccessKey: 'secret'.repeat(50) }, /too long/],
    ...['0', '23h', '3651d', 'for ever'].map((Keep) => [{ Keep }, /from 1d to 3650d/] as const),
  ] as const;
  for (const [parameters, reason] of refusals)
    await assert.rejects(
      site.enable(parameters),
      ({ message }: Error) => reason.test(message) && !/secret/.test(message),
    );
  assert.ok(!readdirSync(site.root).includes('share'));
});

test('set archive: the store is away: only the retention can be changed, and it can be disabled', async (t) => {
  const site = new Site(t);
  await assert.rejects(site.run('Set-Archive', { Keep: '7d' }), { code: 'ArchiveDisabled' });
  await site.enable();
  renameSync(site.store, `${site.store}.away`);
  await assert.rejects(site.run('Set-Archive', { Keep: '1d', Region: '' }), { code: 'ArchiveUnreachable' });
  assert.equal(site.document().archive?.keepMs, 30 * DAY_MS);
  await site.run('Set-Archive', { Keep: '1w' });
  assert.equal(site.document().archive?.keepMs, 7 * DAY_MS);
  assert.match(site.warnings, /older than 7\.00:00:00 will be removed/);
  await site.run('Disable-Archive');
  await site.run('Disable-Archive');
  assert.equal(site.document().archive, undefined);
  assert.match(site.progress.slice(-2).join('\n'), /stays there.*\nNo archive is enabled/);
});

test('set archive: the drill interval: is bounded, needs no store, and reaches the copies', async (t) => {
  const site = new Site(t);
  await site.enable({ DrillInterval: '30' });
  assert.equal(site.document().archive?.drillIntervalMs, 30 * DAY_MS);
  renameSync(site.store, `${site.store}.away`);
  await site.run('Set-Archive', { DrillInterval: '12h' });
  writeFileSync(hostFiles.archive(site.root), JSON.stringify(site.document().archive));
  assert.equal(notedArchive(site.root, site.root)()?.limits?.drillIntervalMs, DAY_MS / 2);
  for (const DrillInterval of ['0', '366d', 'soon'])
    await assert.rejects(site.run('Set-Archive', { DrillInterval }), /from 1h to 365d/);
});

test('set archive: a session token: is sealed, its renewal ends no work, and another key removes it', async (t) => {
  const site = new Site(t);
  await site.enable();
  const answerHost = FakeCluster.prototype.answerHost.bind(site);
  t.mock.method(site, 'answerHost', async (...words: Parameters<typeof answerHost>) =>
    words[1] === 'reach-history' ? {} : await answerHost(...words),
  );
  const noted = notedArchive(site.root, site.root);
  const setupAfter = async (parameters: object) => {
    await site.run('Set-Archive', { SecretAccessKey: 'secret', ...parameters });
    writeFileSync(hostFiles.archive(site.root), JSON.stringify(site.document().archive));
    rereadSettings();
    return noted();
  };
  const first = await setupAfter({ AccessKeyId: 'first', SessionToken: 'T'.repeat(8_192) });
  assert.notEqual(site.document().archive?.sealedToken ?? 'T'.repeat(8_192), 'T'.repeat(8_192));
  assert.equal(await setupAfter({ AccessKeyId: 'second', SessionToken: 'next' }), first);
  assert.notEqual(await setupAfter({ AccessKeyId: 'lasting' }), first);
  assert.equal(site.document().archive?.sealedToken, undefined);
});

test('archive settings: sealed again with a new key: no work ends, and the old key is no longer needed', async (t) => {
  const site = new Site(t);
  await site.enable();
  const record = site.document().archive ?? assert.fail();
  writeFileSync(hostFiles.archive(site.root), JSON.stringify(record));
  const noted = notedArchive(site.root, site.root);
  const setup = noted();
  writeKeyRing(hostFiles.secretsKey(site.root), { current: newKey(), others: [] });
  const sealedKey = sealSetting(site.root, openSetting(site.root, record.sealedKey));
  writeFileSync(hostFiles.archive(site.root), JSON.stringify({ ...record, sealedKey }));
  rmSync(hostFiles.heartbeatKey(site.root));
  rereadSettings();
  assert.equal(noted(), setup);
  assert.ok(setup?.open());
});
