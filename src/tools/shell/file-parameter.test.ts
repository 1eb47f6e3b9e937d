import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileParameter } from './file-parameter.ts';

test('file parameters: a workbook, letters of an unknown code page, no file: told with what to do', (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-file-parameter-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const path = join(folder, 'people');
  const read = (bytes: string | Buffer) => {
    writeFileSync(path, bytes);
    return fileParameter('FromCsv', path);
  };
  assert.equal(read(Buffer.from('\ufeffEmail\r\nzoë@b.test', 'utf16le')), 'Email\r\nzoë@b.test');
  assert.throws(() => read('PK\x03\x04\x14\x00'), /for -FromCsv: it is a workbook\. Save the sheet as CSV/);
  assert.throws(() => read(Buffer.from('Name\nPawe\xb3', 'latin1')), /line 2 has letters that are not UTF-8/);
  assert.throws(() => fileParameter('FromCsv', join(folder, 'none')), /there is no such file/);
});
