import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { putHistory } from '../../replication/archive/histories.ts';
import { putAbout, streamOf } from '../../replication/archive/stream.ts';
import { CopyWithArchive, HISTORY } from '../testing/copy-with-archive.ts';

async function archived(context: TestContext): Promise<CopyWithArchive> {
  const copy = await CopyWithArchive.started(context);
  await copy.work(1);
  await copy.archive();
  return copy;
}

async function failureOf(copy: CopyWithArchive): Promise<string> {
  return (await copy.keeper.drillNow(() => undefined)).failure ?? 'passed';
}

test('guarantee: A drill makes the choices of a restore without options: a later history, or a later log of that name, fails it', async (t) => {
  const copy = await archived(t);
  const later = { ...HISTORY, id: '00000000000002-00000001', startedMs: 2 };
  await putHistory(copy.top, { ...later, family: 'another cluster' });
  assert.equal(await failureOf(copy), 'passed');
  const other = { storageGroup: 'g', signature: 'ab', startedMs: copy.wallMs + 1 };
  await putAbout(await streamOf(copy.history, other.signature), other);
  assert.match(await failureOf(copy), /the log of another storage group that was named g.*Enable-Archive/);
  await putHistory(copy.top, later);
  assert.match(await failureOf(copy), new RegExp(`would choose the history ${later.id}.*Enable-Archive`));
});

test('archive: the drill: damage in the log that the database has not committed yet: fails it', async (t) => {
  const copy = await archived(t);
  await copy.work(2);
  copy.pass(2_000);
  await copy.sender.step();
  assert.ok(copy.files.committedLsn < copy.files.endLsn);
  assert.equal(await failureOf(copy), 'passed');
  copy.bucket.damage(copy.names('log').at(-1) ?? '');
  assert.match(await failureOf(copy), /is damaged/);
});
