/** Resets on the real kernel, without a cluster. HOLDFAST_CONNECTIONS sets their number. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { type TestContext, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { NetworkLab, skipWithoutLab } from '../support/network-lab.ts';
import { waitFor, waitForEqual } from '../support/wait.ts';
import type { Methods } from './half-open-program.ts';

const PROGRAM = fileURLToPath(new URL('./half-open-program.ts', import.meta.url));
const COUNT = Number(process.env['HOLDFAST_CONNECTIONS'] ?? 600);
const ADDRESSES = ['192.0.2.20', '2001:db8::20'] as const;

function startOn(t: TestContext, lab: NetworkLab, machine: string) {
  const words = ['netns', 'exec', lab.space(machine), process.execPath, PROGRAM];
  const child = spawn('ip', words, { stdio: ['ignore', 'inherit', 'inherit', 'ipc'] });
  t.after(() => child.kill('SIGKILL'));
  const ended = once(child, 'exit');
  return async <Name extends keyof Methods>(name: Name, ...args: Parameters<Methods[Name]>) => {
    child.send([name, ...args]);
    const [response] = await Promise.race([once(child, 'message'), ended]);
    assert(Array.isArray(response), `the program on ${machine} has ended`);
    const [result] = response;
    return result as Awaited<ReturnType<Methods[Name]>>;
  };
}

test('machines: half-open connections over IPv4 and IPv6: a user without privileges resets each once, and spares its successor on the same port', {
  skip: skipWithoutLab(),
}, async (t) => {
  const lab = new NetworkLab(['public']);
  t.after(() => lab.remove());
  const addMachine = (name: string, last: number) => {
    lab.addMachine(name, [
      { card: 'eth0', bridge: 'public', addresses: [`192.0.2.${last}/24`, `2001:db8::${last}/64`] },
    ]);
    return startOn(t, lab, name);
  };
  const [old, client] = [addMachine('old', 20), addMachine('client', 99)];
  await old('listen');
  await client(
    'connect',
    Array.from({ length: COUNT }, (_, index) => ADDRESSES[index % 2] ?? ''),
  );
  await client('echo');
  const connections = await old('connections');
  lab.pull('old', 'eth0');
  const next = addMachine('next', 20);
  lab.forgetNeighbours('client');
  await next('listen');
  assert.deepEqual(await client('counts'), { open: COUNT, losses: 0 });

  const fromMs = Date.now();
  await next('reset', connections);
  await waitForEqual('every client has reconnected', () => client('counts'), { open: COUNT, losses: COUNT });
  console.log(`# ${COUNT} clients had reconnected after ${Date.now() - fromMs} ms and ${await next('syns')} SYNs`);
  await client('echo');
  assert.deepEqual((await next('connections')).toSorted(), connections.toSorted());

  const before = await next('syns');
  await next('reset', connections);
  await waitFor('each live connection is tried', async () => (await next('syns')) >= before + COUNT || undefined);
  await client('echo');
  assert.deepEqual(await client('counts'), { open: COUNT, losses: COUNT });
});
