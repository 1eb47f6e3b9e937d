import assert from 'node:assert/strict';
import { test } from 'node:test';
import { textOf } from '../../base/text/file-text.ts';
import { parseYaml } from './yaml-text.ts';

const text = 'network: Büro 内部\r\nport: 25\r\n';
const value = { network: 'Büro 内部', port: 25 };
const withMark = `\uFEFF${text}`;
const bigEndian = (letters: string): Buffer => Buffer.from(letters, 'utf16le').swap16();

test('YAML files: however an editor saved the text: the same value', () => {
  const saved = {
    'UTF-8': Buffer.from(text),
    'UTF-8 with a byte-order mark': Buffer.from(withMark),
    'UTF-16': Buffer.from(withMark, 'utf16le'),
    'UTF-16, big end first': bigEndian(withMark),
    'UTF-16 without a mark': Buffer.from(text, 'utf16le'),
    'UTF-16 without a mark, big end first': bigEndian(text),
  };
  for (const [how, bytes] of Object.entries(saved)) assert.deepEqual(parseYaml(textOf(bytes)), value, how);
});

test('YAML files: what cannot be read: the line and the cause, in words', () => {
  const wrong: readonly (readonly [string, RegExp])[] = [
    ['', /^it is empty$/],
    ['# nothing but a comment\n\n', /^it is empty$/],
    ['```yaml\ncluster: corp\n```\n', /^line 1 is a Markdown fence\. Delete such lines$/],
    ['hosts:\n\t- name: a\n', /^line 2 is indented with a tab\. Use spaces$/],
    [
      'hosts:\n  - name: a\n\u00a0\u00a0  roles: [hub]\n',
      /^line 3 is indented with a character that only looks like a space/,
    ],
    ['hosts: [a\n', /^it is not YAML \(.+ line \d/],
  ];
  for (const [written, cause] of wrong) {
    assert.throws(() => parseYaml(written), { message: cause }, JSON.stringify(written));
  }
});
