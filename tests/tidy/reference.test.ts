import assert from 'node:assert/strict';
import { test } from 'node:test';
import { referencePage, referencePath, versionsPage, versionsPath } from '../../scripts/reference.ts';
import { readTexts } from '../../scripts/source-tree.ts';
import { registry } from '../../src/admin/registry.ts';
import { neededLevel } from '../../src/base/format-levels.ts';

test('reference: the committed page: says what the registry says', () => {
  const [page] = readTexts(referencePath);
  assert.equal(page?.text, referencePage(), 'npm run reference rewrites it');
});

test('reference: the page: has a section for every command', () => {
  const sections = [...referencePage().matchAll(/^## (.+)$/gm)].map(([, name]) => name);
  assert.deepEqual(
    sections,
    registry.commands.map((command) => command.name),
  );
});

test('reference: the table of format levels: has the current row of every feature', () => {
  const [page] = readTexts(versionsPath);
  assert.equal(page?.text, versionsPage(), 'npm run reference rewrites it');
  assert.equal(versionsPage().match(/^\| \d+ \| /gm)?.length, 1 + Object.keys(neededLevel).length);
});
