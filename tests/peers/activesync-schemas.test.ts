/**
 * Runs ActiveSync's unit tests, and checks every response that their devices get against Microsoft's schemas.
 * HOLDFAST_ACTIVESYNC_SCHEMAS names the folder with the `.xsd` files of Microsoft's test suites, by default
 * `../shared/samples/activesync`. HOLDFAST_ACTIVESYNC_TESTS selects other test files, as a pattern.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { globSync, mkdtempDisposableSync, readdirSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { encodeRequest } from '../../src/activesync/testing/test-device.ts';
import { namesByCode } from '../../src/activesync/wbxml/code-pages.ts';
import { element } from '../../src/activesync/wbxml/element.ts';
import { decodedByLibwbxml, schemaErrors, skipWithoutSchemas as skip } from '../support/activesync-schemas.ts';

const TESTS =
  process.env['HOLDFAST_ACTIVESYNC_TESTS'] ?? '{src/**/activesync/**/,tests/scenarios/activesync-}*.test.ts';
const newFolder = () => mkdtempDisposableSync(join(tmpdir(), 'holdfast-activesync-'));

test('ActiveSync: every element of the code pages: has the same token in libwbxml', { skip }, () => {
  const names = [...namesByCode.values()];
  const all = element(
    'AirSync:Sync',
    names.map((name) => element(name)),
  );
  const theirs = decodedByLibwbxml(encodeRequest('Sync', all)).matchAll(/<(\w+) xmlns="(\w+)"\/>/g);
  assert.deepEqual(
    Array.from(theirs, ([, tag, page]) => `${page}:${tag}`),
    names,
  );
});

test('ActiveSync: a response without a required element: fails the schema check', { skip }, () => {
  using folder = newFolder();
  writeFileSync(join(folder.path, 'good.wbxml'), encodeRequest('Provision', '<Status>1</Status>'));
  writeFileSync(join(folder.path, 'bad.wbxml'), encodeRequest('Provision', '<RemoteWipe/>'));
  assert.match(schemaErrors(folder.path).join(), /^bad\.wbxml.*is not expected[^\n]*\n[^\n]*$/);
});

test("ActiveSync: every response of the unit tests: passes Microsoft's schemas", { skip }, async (t) => {
  using folder = newFolder();
  const env = { ...process.env, NODE_TEST_CONTEXT: undefined, HOLDFAST_ACTIVESYNC_RESPONSES: folder.path };
  const words = ['--test', '--test-isolation=none', ...globSync(TESTS)];
  const failure = await promisify(execFile)(process.execPath, words, { env, maxBuffer: Infinity }).then(
    () => undefined,
    (error: { stdout: string }) => error.stdout.slice(-4_000),
  );
  const count = readdirSync(folder.path).length;
  t.diagnostic(`${count} different responses`);
  const errors = schemaErrors(folder.path);
  assert(errors.length === 0, `${errors.length} responses are invalid:\n${errors.slice(0, 10).join('\n\n')}`);
  assert.equal(failure, undefined);
  assert(count > 0);
});
