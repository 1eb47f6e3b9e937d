/** A node takes an IPv6 address while the node before it still answers there, and people need not wait. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { NetworkLab, skipWithoutLab } from '../support/network-lab.ts';
import { runProgram } from '../support/program.ts';

const PROGRAM = fileURLToPath(new URL('./take-address.ts', import.meta.url));
/** On a busy machine one in twenty was not usable when the kernel was not waited for. */
const ROUNDS = 60;

test('machines: an IPv6 address that a node takes: usable at once, also where the holder before it has it still', {
  skip: skipWithoutLab(),
}, async (t) => {
  const lab = new NetworkLab(['public']);
  t.after(() => lab.remove());
  lab.addMachine('recipient', [{ card: 'eth0', bridge: 'public', addresses: ['2001:db8::11/64'] }]);
  lab.addMachine('before', [{ card: 'eth0', bridge: 'public', addresses: ['2001:db8::12/64', '2001:db8::20/128'] }]);
  const words = ['netns', 'exec', lab.space('recipient'), process.execPath, PROGRAM, `${ROUNDS}`];
  const { stdout, stderr } = await runProgram('ip', words);
  assert.equal(stdout.toString('utf8').trim(), `${ROUNDS}`, stderr);
});
