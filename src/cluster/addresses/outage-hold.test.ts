import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Problem } from '../../base/problem.ts';
import { documentOf } from '../testing/documents.ts';
import { type AddressClaim, OutageHold } from './outage-hold.ts';

const ADDRESS = '192.0.2.20';
const NODES = ['A', 'B', 'C'];

const heldBy = (addressHolder: string) =>
  documentOf({}, { addresses: [ADDRESS], addressHolder, redundantMachines: NODES });

/** Three nodes without a majority. A had the address when they last saw the register. */
function outage() {
  const time = { nowMs: 0, requests: 0 };
  const claims = new Map<string, () => AddressClaim | undefined>();
  const node = (host: string) => {
    const state = { document: heldBy('A'), hasMajority: false, responds: true };
    const askClaim = async (name: string) => {
      time.requests++;
      const claim = claims.get(name)?.();
      if (claim === undefined) throw new Problem('Unreachable', `Cannot reach ${name}`);
      return claim;
    };
    const hold = new OutageHold({ host, status: () => state, askClaim, clock: { monotonicMs: () => time.nowMs } });
    claims.set(host, () => (state.responds ? hold.claim() : undefined));
    const holds = async (): Promise<boolean> => {
      await hold.check();
      return hold.addresses.length > 0;
    };
    return { state, holds };
  };
  return { A: node('A'), B: node('B'), C: node('C'), time };
}

test('address in an outage: no node has a majority: the holder keeps it, and no other node takes it', async () => {
  const { A, B, C } = outage();
  assert.deepEqual([await A.holds(), await B.holds(), await C.holds()], [true, false, false]);
});

test('address in an outage: another node has a majority, or does not respond: the holder releases it', async () => {
  for (const change of [{ hasMajority: true }, { responds: false }]) {
    const { A, C } = outage();
    assert(await A.holds());
    Object.assign(C.state, change);
    assert(!(await A.holds()));
  }
});

test('address in an outage: the holder has missed that the address moved: it is not held twice', async () => {
  const { A, B } = outage();
  B.state.document = heldBy('B');
  assert.deepEqual([await A.holds(), await B.holds()], [false, false]);
});

test('address in an outage: the majority returns: nobody is asked, and the hold expires or ends with a move', async () => {
  const { A, time } = outage();
  assert(await A.holds());
  const { requests } = time;
  A.state.hasMajority = true;
  assert(await A.holds(), 'until the lease is renewed');
  A.state.document = heldBy('B');
  assert(!(await A.holds()));
  A.state.document = heldBy('A');
  time.nowMs += 2_000;
  assert(!(await A.holds()));
  assert.equal(time.requests, requests);
});
