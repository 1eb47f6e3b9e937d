/**
 * Two nodes hold an IPv4 and an IPv6 address each. Whatever happens to one node, the connections to the other node's
 * addresses stay open.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { type TestContext, test } from 'node:test';
import { skipWithoutLab } from '../support/network-lab.ts';
import { runProgram } from '../support/program.ts';
import { ANNA } from './client-program.ts';
import { Machines } from './machines.ts';

const SHARES = [
  ['192.0.2.20', '2001:db8::20'],
  ['192.0.2.21', '2001:db8::21'],
] as const;
const ALL: readonly string[] = SHARES.flat();
/** So that a stall of a busy machine does not count as a node's fault. */
const TAKEOVER_MS = 8_000;
const RETURN_MS = 30_000;

/** An IMAP session from the client's machine. The result sends a command, and fails if the connection has closed. */
async function openSession(t: TestContext, machines: Machines, address: string) {
  const relay = `exec 3<>/dev/tcp/${address}/143 && { cat <&0 >&3 2>/dev/null & exec cat <&3; }`;
  const client = spawn('ip', ['netns', 'exec', machines.lab.space('client'), 'bash', '-c', relay]);
  client.stdin.on('error', () => undefined);
  t.after(() => client.kill('SIGKILL'));
  const lines = createInterface(client.stdout)[Symbol.asyncIterator]();
  const send = async (command: string): Promise<void> => {
    client.stdin.write(`a ${command}\r\n`);
    for (;;) {
      const { done, value } = await lines.next();
      assert(done !== true, `the connection to ${address} has closed`);
      if (value.startsWith('a ')) return assert.match(value, /^a OK/);
    }
  };
  await send(`LOGIN ${ANNA.address} ${ANNA.password}`);
  await send('SELECT INBOX');
  return send;
}

async function addressesOn(machines: Machines, node: string): Promise<readonly string[]> {
  const { stdout } = await runProgram('ip', ['-n', machines.lab.space(node), '-brief', 'addr', 'show', 'eth0']);
  return ALL.filter((address) => stdout.includes(` ${address}/`));
}

/** Waits until the register and the node's network card agree that it holds exactly these addresses. */
async function untilHolds(machines: Machines, node: string, wanted: readonly string[]): Promise<void> {
  await machines.waitFor(`${node} holds ${wanted.join()}`, async () => {
    assert.deepEqual(await addressesOn(machines, node), wanted);
    const [row] = await machines.cmdlet('Get-ClusteredMailboxServerStatus');
    const shown = ALL.filter((address) => String(row?.['Addresses']).includes(`${address} <${node}>`));
    assert.deepEqual(shown, wanted);
    return true;
  });
}

test('machines: spread addresses: a node loses power, returns and is serviced: the clients of the other stay connected', {
  skip: skipWithoutLab(),
}, async (t) => {
  const machines = await Machines.startIdle(t, {
    reachedAt: ALL,
    moving: ALL,
    nodeRoles: ['mailbox', 'hub', 'access'],
    third: { name: 'witness1', roles: ['witness'] },
    waitLimitMs: 6 * RETURN_MS,
  });
  await machines.setTakeoverTime(TAKEOVER_MS);
  // On a busy machine, the start under the short takeover time may have left shares away from their homes.
  for (const isSpread of [false, true])
    await machines.cmdlet('Set-ClusteredMailboxServer', 'mbx01', `-SpreadAddresses:${isSpread}`);
  const failing = await machines.untilHealthy();
  const survivor = machines.otherNode(failing);
  const [moved, kept] = await machines.waitFor('the addresses are spread', async () => {
    const there = await addressesOn(machines, failing);
    return there.length === 2 ? ([there, ALL.filter((address) => !there.includes(address))] as const) : undefined;
  });
  assert(SHARES.some((share) => share.join() === moved.join()));
  const untilServedAt = (addresses: readonly string[]) =>
    Promise.all(addresses.map((each) => machines.waitFor(`${each} serves`, () => openSession(t, machines, each))));
  const untilSpread = async () => {
    await untilHolds(machines, failing, moved);
    await untilHolds(machines, survivor, kept);
    await untilServedAt(moved);
  };
  await untilSpread();
  const sessions = await untilServedAt(kept);
  const assertUndisturbed = () => Promise.all(sessions.map((send) => send('STATUS INBOX (MESSAGES)')));

  await machines.cutPower(failing);
  await untilHolds(machines, survivor, ALL);
  await untilServedAt(moved);
  await assertUndisturbed();
  const check = (await machines.failedChecks()).find((row) => row['Check'] === 'FloatingAddresses');
  assert.match(String(check?.['Error']), new RegExp(`stay together on ${survivor} because ${failing} `));

  const startedMs = performance.now();
  machines.restorePower(failing);
  await untilSpread();
  assert(performance.now() - startedMs >= RETURN_MS);
  assert.equal(await machines.untilHealthy(), survivor);
  await assertUndisturbed();

  await machines.cmdlet(
    'Move-ClusteredMailboxServer',
    'mbx01',
    '-TargetMachine',
    failing,
    '-MoveComment',
    'back',
    '-Force',
  );
  await machines.untilHealthy();
  await machines.cmdlet('Start-NodeMaintenance', failing, '-Force');
  await untilHolds(machines, survivor, ALL);
  await machines.cmdlet('Stop-NodeMaintenance', failing);
  await untilSpread();
  await assertUndisturbed();

  // As in a cloud. The new program first adds every address again, so only the calls after that count.
  const [program, notes] = [join(machines.root, 'move-address'), join(machines.root, 'moved')];
  const action = 'if [ "$1" = add ]; then ip addr replace "$2" dev eth0 $nodad; else ip addr del "$2" dev eth0; fi';
  const script = `echo "$1 $2" >> ${notes}\ncase "$2" in *:*) nodad=nodad;; esac\n${action}`;
  writeFileSync(program, `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  await machines.cmdlet('Set-ClusteredMailboxServer', 'mbx01', '-AddressCommand', program);
  await machines.waitFor('the program has added all', async () =>
    ALL.every((address) => readFileSync(notes, 'utf8').includes(`add ${address}\n`)) ? true : undefined,
  );
  await machines.cmdlet('Start-NodeMaintenance', failing, '-Force');
  await untilHolds(machines, failing, []);
  await machines.cmdlet('Stop-NodeMaintenance', failing);
  await untilHolds(machines, failing, moved);
  await untilHolds(machines, survivor, kept);
  assert.deepEqual(new Set(readFileSync(notes, 'utf8').match(/(?<=^remove ).*/gm)), new Set(moved));
});
