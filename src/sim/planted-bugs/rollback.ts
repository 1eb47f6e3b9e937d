/** Planted bugs in the handling of copies that were rolled back to a snapshot. */

import type { Channel } from '../../base/wire/network.ts';
import { MAX_EPOCH } from '../../cluster/limits.ts';
import { altered } from '../bug-ports.ts';
import type { PlantedBug } from './planted-bug.ts';
import { asTarget } from './replication.ts';

/** Changes the signature in the description of an active copy, which alone has `lossyEpoch`. */
function seesOtherStream(channel: Channel): Channel {
  const alter = (bytes: Buffer): Buffer => {
    if (!bytes.includes('"lossyEpoch":')) return bytes;
    return Buffer.from(bytes.toString('latin1').replace(/(?<="signature":")./, '-'), 'latin1');
  };
  return altered(channel, { onFrame: (handler) => channel.onFrame((bytes) => handler(alter(bytes))) });
}

const world = { faults: ['machine rolled back'], mode: 'sync', budgetSeeds: 60 } as const;

export const rollbackBugs: readonly PlantedBug[] = [
  {
    ...world,
    name: 'verified from the start',
    what: 'a copy counts as verified as soon as it has opened its files',
    breaks: 'C10',
    ports: {
      wrapControl: (control) => altered(control, { view: () => ({ ...control.view(), verifiedEpoch: MAX_EPOCH }) }),
    },
  },
  {
    ...world,
    name: 'logs not compared',
    what: 'an unverified copy becomes active without comparing logs',
    breaks: 'C15',
    ports: { wrapControl: (control) => altered(control, { compareLogs: () => Promise.resolve({ silent: [] }) }) },
  },
  {
    ...world,
    name: 'no gap when unverified',
    what: 'an unverified active copy continues with the next UID',
    breaks: 'C16',
    ports: {
      wrapControl: (control) =>
        altered(control, { activate: (grant) => control.activate({ ...grant, unverified: undefined }) }),
    },
  },
  {
    ...world,
    faults: ['majority rolled back'],
    register: 'votes',
    name: 'fork not looked for',
    what: "a returning copy takes the active copy's history for another log stream, and so finds no fork",
    breaks: 'C17',
    ports: asTarget(seesOtherStream),
  },
];
