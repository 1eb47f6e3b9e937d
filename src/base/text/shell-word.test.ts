import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { shellWord } from './shell-word.ts';

test('shell word: any text: reaches a program as one unchanged argument', () => {
  const texts = ['', 'a=%b,c:@d.e', '/x y', "it's", '"$HOME"', '`id`', 'a\nb', 'a;b', '*', '~', '#', '\\', 'ü'];
  const printed = execFileSync('sh', ['-c', `printf '%s\\0' ${texts.map(shellWord).join(' ')}`], { encoding: 'utf8' });
  assert.deepEqual(printed.split('\0').slice(0, -1), texts);
  assert.deepEqual(["it's", '=ls', 'dc=a,dc=b'].map(shellWord), ["'it'\\''s'", "'=ls'", 'dc=a,dc=b']);
});
