/** A machine that nobody expected has the address of the server, too. People are led back, and administrators told. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { hasProgram } from '../../scripts/peers.ts';
import { skipWithoutLab } from '../support/network-lab.ts';
import { runProgram } from '../support/program.ts';
import { waitFor } from '../support/wait.ts';
import { startMachines } from './blow.ts';

const QUIET_MS = 12_000;

async function meetStranger(t: TestContext, address: string, length: number): Promise<void> {
  const machines = await startMachines(t);
  const { lab } = machines;
  lab.addMachine('stranger', [{ card: 'eth0', bridge: 'public', addresses: ['192.0.2.66/24', '2001:db8::66/64'] }]);
  const atClient = async (...words: readonly string[]): Promise<string> => {
    const { code, stdout, stderr } = await runProgram('ip', ['-n', lab.space('client'), 'neigh', ...words]);
    assert.equal(code, 0, stderr);
    return / lladdr (\S+)/.exec(stdout.toString('utf8'))?.[1] ?? '';
  };
  const entry = [address, 'dev', 'eth0'] as const;
  const holder = await machines.untilHealthy();
  // Who has taken it a moment ago announces it every second.
  await waitFor('the holder has had it for a while', async () =>
    Date.now() - (machines.takings(holder).at(-1)?.atMs ?? 0) > QUIET_MS ? true : undefined,
  );
  const hardwareOfHolder = lab.hardwareAddress(holder, 'eth0');
  const hardwareOfStranger = lab.hardwareAddress('stranger', 'eth0');
  lab.giveAddress('stranger', 'eth0', `${address}/${length}`);
  await atClient('replace', ...entry, 'lladdr', hardwareOfStranger, 'nud', 'reachable');
  const fromMs = Date.now();
  await waitFor('the client is led back to the holder', async () =>
    (await atClient('show', ...entry)) === hardwareOfHolder ? true : undefined,
  );
  console.log(`# the client was led back after ${Date.now() - fromMs} ms`);
  const told = await machines.untilShown(['ClientAccess']);
  console.log(`# ${told}`);
  assert(told.includes(`answers for ${address} too`) && told.includes(hardwareOfStranger), told);
  assert.equal((await machines.status()).holder, holder, 'no other node would be better off with it');
  lab.takeAddress('stranger', 'eth0', `${address}/${length}`);
  await machines.untilHealthy();
  await machines.assertNothingLost();
}

const OUTCOME = 'the holder tells everybody where it is, and the checks who the stranger is until he is gone';

test(`machines: a stranger answers for the IPv4 address of the server: ${OUTCOME}`, { skip: skipWithoutLab() }, (t) =>
  meetStranger(t, '192.0.2.20', 32),
);

test(
  `machines: a stranger answers for the IPv6 address of the server: ${OUTCOME}`,
  {
    skip: skipWithoutLab() || (!hasProgram('ndisc6') && 'ndisc6 is not installed'),
  },
  (t) => meetStranger(t, '2001:db8::20', 128),
);
