/** A cluster that `setup` and `join` have formed, and whose settings nobody has changed, as the outside meets it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { skipWithoutLab } from '../support/network-lab.ts';
import { runProgram } from '../support/program.ts';
import { skipWithout } from '../support/skip-without.ts';

const NAMESPACES = ['--net', '--mount', '--pid', '--fork', '--kill-child', '--mount-proc'];

test('defaults: a firm changes no setting: forgers, guessers, thieves and leavers get nothing, and a fault is reported', {
  skip: skipWithoutLab() || skipWithout(['curl', 'nsd']),
}, async () => {
  const story = fileURLToPath(new URL('./defaults/story.ts', import.meta.url));
  const words = [...NAMESPACES, 'env', '-u', 'NODE_TEST_CONTEXT', process.execPath, story];
  const { code, stdout, stderr } = await runProgram('unshare', words, { withinMs: 840_000 });
  assert.equal(code, 0, stdout.toString() + stderr);
});
