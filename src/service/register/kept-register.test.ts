import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, truncateSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { silentLogger } from '../../base/logger.ts';
import { documentOf } from '../../cluster/testing/documents.ts';
import { KeptRegister } from './kept-register.ts';

test('kept register: versions come in any order: a restart finds the newest, unless it is damaged or of another cluster', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-kept-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const warnings: string[] = [];
  const logger = { ...silentLogger, warn: (_: object, line: string) => void warnings.push(line) };
  const path = join(folder, 'register.json');
  const open = (clusterId = 'c') => new KeptRegister({ path, clusterId, logger });
  const kept = open();
  void kept.keep({ ...documentOf(), version: 3 });
  await Promise.resolve();
  void kept.keep({ ...documentOf(), version: 5 });
  await kept.keep({ ...documentOf(), version: 4 });
  assert.deepEqual(open().document, { ...documentOf(), version: 5 });
  assert.equal(open('another').document, undefined);
  assert.deepEqual(warnings, []);
  truncateSync(path, 100);
  assert.equal(open().document, undefined);
  assert.deepEqual(warnings, ['the saved register cannot be read']);
});
