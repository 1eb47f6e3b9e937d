import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { HIGHEST_LEVEL } from '../../base/format-levels.ts';
import { documentOf, groupRecord } from '../../cluster/testing/documents.ts';
import { TestClock } from '../../store/testing/store-world.ts';
import { demoSpecification } from '../../tools/demo/specification.ts';
import { configurationsOf } from '../formation/cluster-specification.ts';
import { prepareCopy } from './prepare-copy.ts';

test('a new storage group has the name of a removed one: the old files are set aside, and those in use never are', async (context) => {
  const dataFolder = mkdtempSync(join(tmpdir(), 'holdfast-prepare-'));
  context.after(() => rmSync(dataFolder, { recursive: true }));
  const config = {
    ...configurationsOf(dataFolder, demoSpecification(13_000, { mode: 'sync' }), '')[0]!,
    host: 'mbx01-node1',
  };
  const prepare = async (storageGroups: ReturnType<typeof documentOf>['storageGroups'], isRunning = false) => {
    mkdirSync(join(dataFolder, 'copies', 'Sales'), { recursive: true });
    writeFileSync(join(dataFolder, 'copies', 'Sales', 'database.sqlite'), '');
    const readRegister = async () => ({ ...documentOf(), formatLevel: HIGHEST_LEVEL, storageGroups });
    const parts = { config, dataFolder, copies: { runs: () => isRunning }, clock: new TestClock(), readRegister };
    return readdirSync((await prepareCopy(parts, { storageGroup: 'Sales', copy: config.host })).folder);
  };
  assert.deepEqual(await prepare({ Sales: groupRecord() }), ['database.sqlite']);
  await assert.rejects(prepare({}, true), { code: 'Busy' });
  assert.deepEqual([await prepare({}), await prepare({})], [[], []]);
  assert.deepEqual(readdirSync(join(dataFolder, 'copies')).sort(), ['Sales', 'Sales.removed-1', 'Sales.removed-2']);
});
