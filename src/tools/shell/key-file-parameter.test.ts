import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { Problem } from '../../base/problem.ts';
import { withKeyFile } from './key-file-parameter.ts';

function newFolder(t: TestContext): string {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-key-file-'));
  t.after(() => rmSync(folder, { recursive: true }));
  return folder;
}

const at = (path: string) => ({ path, isTrial: false, tell: () => undefined });
const unused = () => assert.fail('the cluster hears of no key');

test('key file: it is not there: it is on disk, and private, before the cluster hears of it; then it is read', async (t) => {
  const path = join(newFolder(t), 'archive.key');
  const first = await withKeyFile(at(path), async (text) => {
    assert.deepEqual([readFileSync(path, 'utf8'), statSync(path).mode & 0o777], [text, 0o600]);
    return text;
  });
  assert.equal(await withKeyFile(at(path), async (text) => text), first);
});

test('key file: the command fails: a new one goes only if the archive has another key for certain', async (t) => {
  const folder = newFolder(t);
  const failing = (name: string, code: string) =>
    assert.rejects(
      withKeyFile(at(join(folder, name)), () => Promise.reject(new Problem(code, code))),
      { code },
    );
  await failing('maybe-used', 'OutcomeUnknown');
  await failing('maybe-used', 'ArchiveEnabled');
  await failing('unused', 'ArchiveEnabled');
  assert.deepEqual(readdirSync(folder), ['maybe-used']);
});

test('key file: something else is in its place, or it cannot be made: refused, and nothing is overwritten', async (t) => {
  const folder = newFolder(t);
  writeFileSync(join(folder, 'notes'), 'my notes');
  symlinkSync(join(folder, 'nowhere'), join(folder, 'link'));
  await assert.rejects(withKeyFile(at(join(folder, 'notes')), unused), { code: 'ArchiveKeyInvalid' });
  await assert.rejects(withKeyFile(at(join(folder, 'link')), unused), { code: 'ArchiveKeyMissing' });
  await assert.rejects(withKeyFile(at(folder), unused), { code: 'ArchiveKeyInvalid' });
  await assert.rejects(withKeyFile(at(join(folder, 'none', 'key')), unused), /its folder does not exist/);
  assert.deepEqual(
    [readdirSync(folder).sort(), readFileSync(join(folder, 'notes'), 'utf8')],
    [['link', 'notes'], 'my notes'],
  );
});
