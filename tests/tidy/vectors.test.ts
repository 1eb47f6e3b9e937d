import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readTexts } from '../../scripts/source-tree.ts';
import { binaryFile, binaryPath } from '../../scripts/vectors.ts';

test('vectors: the committed binary: is what its source assembles to', async () => {
  const [file] = readTexts(binaryPath);
  assert.equal(file?.text, await binaryFile(), 'npm run vectors rewrites it');
});
