import assert from 'node:assert/strict';
import { test } from 'node:test';
import { makeLsn } from '../../../base/lsn.ts';
import { Problem } from '../../../base/problem.ts';
import { parseRegisterDocument } from '../../../cluster/register/document-schema.ts';
import { execute } from '../../registry.ts';
import { FakeCluster, IDENTITY } from '../../testing/fake-cluster.ts';

const [ACTIVE, PASSIVE] = ['mbx01-node1', 'mbx01-node2'];
const at = (number: number) => ({ lsn: makeLsn(1, number), generation: 10 });
const partial = { fromLsn: at(16).lsn, throughLsn: at(200).lsn, atMs: 0, shortfall: 'An object is damaged.' };

/** The only in-sync copy is gone. The other one ends with 1:16, and with 1:200 once it is activated. */
function world() {
  const cluster = new FakeCluster();
  cluster.described = { archive: { to: '/nas', sealedKey: 'key', history: 'h', keepMs: 86_400_000, sinceMs: 0 } };
  cluster.silentHosts.add(ACTIVE);
  cluster.group = { ...cluster.group, inSync: [ACTIVE], hint: at(256) };
  cluster.onAskHost = ({ method }) => {
    const loss = { epoch: 2, from: ACTIVE, to: PASSIVE, missingGenerations: 0, lastKept: at(200), hint: at(256) };
    if (method === 'restore-copy') cluster.group = { ...cluster.group, lossy: { ...loss, cause: 'administrator' } };
  };
  const run = (command: string, parameters: object = {}) =>
    execute(cluster, { command, parameters: { Identity: IDENTITY, ...parameters } }, 'Server Administrator');
  return {
    cluster,
    preview: async () => (await run('Restore-StorageGroupCopy', { WhatIf: true })).whatIf ?? '',
    force: async () => String((await run('Restore-StorageGroupCopy', { Force: true })).rows[0]?.['Loss']),
    report: async () => String((await run('Get-LossReport')).rows[0]?.['Report']),
  };
}

test('forced activation: the archive has a part: confirmation, result and report say what is fetched and what is missing', async () => {
  const { cluster, preview, force, report } = world();
  cluster.answers['fetch-from-archive'] = cluster.answers['restore-copy'] = { archive: partial };
  assert.match(
    await preview(),
    /after 1:16 up to 1:200 is fetched.*damaged.*Record 1:256 was acknowledged.* still missing/,
  );
  const outcome = /1:200 .*but record 1:256 .*up to 1:200 was fetched.*damaged.*Restore-Mailbox -RestorePoint 1970-/;
  assert.match(await force(), outcome);
  assert.match(cluster.progress.at(-1) ?? '', /^Warning: .*newer mail that was not fetched/);
  assert.match(await report(), outcome);
});

test('forced activation: a long reason: the register stays valid', async () => {
  const { cluster, force } = world();
  cluster.answers['restore-copy'] = { archive: { ...partial, shortfall: 'long '.repeat(500) } };
  assert.match(await force(), /was fetched from the archive/);
  parseRegisterDocument(await cluster.register());
  assert.equal(cluster.group.lossy?.archive?.throughLsn, partial.throughLsn);
});

test('forced activation: the host fails to preview the fetch: the confirmation names the unfetched mail', async () => {
  const { cluster, preview } = world();
  cluster.onAskHost = ({ method }) => {
    if (method === 'fetch-from-archive') throw new Problem('CopyNotRunning', 'Cannot fetch.');
  };
  assert.match(await preview(), /may have newer mail that is not fetched/);
});
