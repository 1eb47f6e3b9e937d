/**
 * The load of the system tests (../support/load.ts) as a program, so that it can run on the client's machine. Its
 * argument is the cluster's description as JSON. remote-load.ts calls its methods through IPC.
 */
import { inspect } from 'node:util';
import { Load, type LoadTarget } from '../support/load.ts';
import { SEED } from '../support/seed.ts';

/** Of each client, between its operations. `busy` saturates the guest, and `calm` leaves it time to catch up. */
const PAUSE_MS = { busy: 1_000, calm: 15_000 };
/** By each protocol. A guest that has just started takes a minute for so many. */
const PROGRESS_MESSAGES = 3;

const description = JSON.parse(process.argv[2] ?? '') as LoadTarget['description'];
const load = new Load({ description, hasSeveralHubs: true }, SEED);
load.history.allowsLateChanges = true;
let pauseMs = PAUSE_MS.calm;
let busySinceMs = 0;
let outageSeconds = 0;

const methods = {
  /** Resolves when more mail has been acknowledged by each protocol. */
  progress: () => load.progress(PROGRESS_MESSAGES),
  async speedUp() {
    pauseMs = PAUSE_MS.busy;
    await load.progress(PROGRESS_MESSAGES);
    busySinceMs = performance.now();
  },
  async slowDownWhenServed() {
    await load.untilServed();
    await load.progress(PROGRESS_MESSAGES);
    outageSeconds = Math.round(load.delivery.longestGap(busySinceMs, performance.now()) / 1000);
    pauseMs = PAUSE_MS.calm;
  },
  /** Compares all mailboxes with the ledger, and returns its size and the last fault's outage. */
  async assertNothingLost() {
    const { acknowledged, acknowledgedFlags } = await load.assertNothingLost();
    const expunges = load.history.expunges.filter(({ outcome }) => outcome === 'acknowledged').length;
    load.resume();
    return { messages: acknowledged, flags: acknowledgedFlags, expunges, outageSeconds };
  },
};

export type Methods = typeof methods;

process.on('message', (name: keyof Methods) => {
  methods[name]().then(
    (result) => process.send?.({ result }),
    (error: unknown) => process.send?.({ error: inspect(error) }),
  );
});
process.once('disconnect', () => process.exit());
load.start(() => pauseMs);
