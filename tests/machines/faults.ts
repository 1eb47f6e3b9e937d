/** What can happen to a machine, its cables and its disk: how it begins, how it is over, and who serves meanwhile. */
import { join } from 'node:path';
import { fillDisk, lockFolder, makeRoom, unlockFolder } from '../support/own-disk.ts';
import type { Machines } from './machines.ts';

/** What a fault makes go to the other node, at least. */
type Moved = 'nothing' | 'the address' | 'all';

export interface Fault {
  readonly begin: (machines: Machines, host: string) => unknown;
  /** Absent: there is nothing to mend. */
  readonly end?: (machines: Machines, host: string) => void;
  readonly moves: Moved;
}

const CLIENTS = 'eth0';
const OTHER_NODE = 'eth1';
const AS_A_TEST = ['-MoveComment', 'test', '-Confirm:false'];

const pulled = (moves: Moved, ...cards: readonly string[]): Fault => ({
  begin: ({ lab }, host) => {
    for (const card of cards) lab.pull(host, card);
  },
  end: ({ lab }, host) => {
    for (const card of cards) lab.plug(host, card);
  },
  moves,
});

const deaf = (moves: Moved, card: string): Fault => ({
  begin: ({ lab }, host) => lab.deafen(host, card),
  end: ({ lab }, host) => lab.undeafen(host, card),
  moves,
});

const mute = (moves: Moved, card: string): Fault => ({
  begin: ({ lab }, host) => lab.mute(host, card),
  end: ({ lab }, host) => lab.unmute(host, card),
  moves,
});

const powerCut = (moves: Moved): Fault => ({
  begin: (machines, host) => machines.cutPower(host),
  end: (machines, host) => machines.restorePower(host),
  moves,
});

const stopped = (moves: Moved): Fault => ({
  begin: (machines, host) => machines.stop(host),
  end: (machines, host) => machines.start(host),
  moves,
});

const diskFull = (moves: Moved): Fault => ({
  begin: (machines, host) => fillDisk(machines.folder(host)),
  end: (machines, host) => makeRoom(machines.folder(host)),
  moves,
});

const voteOf = (machines: Machines, host: string): string => join(machines.folder(host), 'acceptor');

const voteUnwritable: Fault = {
  begin: (machines, host) => lockFolder(voteOf(machines, host)),
  end: (machines, host) => unlockFolder(voteOf(machines, host)),
  moves: 'nothing',
};

/** By where it happens. */
export const faults = {
  'the node that serves': {
    'the cable to the clients is pulled': pulled('the address', CLIENTS),
    "the clients' switch passes nothing any more": {
      begin: ({ lab }, host) => lab.isolate(host, CLIENTS),
      end: ({ lab }, host) => lab.join(host, CLIENTS, 'public'),
      moves: 'the address',
    },
    'it is heard by the clients and hears nobody': deaf('the address', CLIENTS),
    'it hears the clients and nobody hears it': mute('the address', CLIENTS),
    'the cable to the other node is pulled': pulled('nothing', OTHER_NODE),
    'it is heard by the other node and does not hear it': deaf('nothing', OTHER_NODE),
    'it hears the other node, which does not hear it': mute('nothing', OTHER_NODE),
    'all cables are pulled': pulled('all', CLIENTS, OTHER_NODE),
    'the power goes': powerCut('all'),
    'the service is stopped': stopped('all'),
    'the server is moved': {
      begin: (machines, host) =>
        machines.cmdlet(
          'Move-ClusteredMailboxServer',
          'mbx01',
          '-TargetMachine',
          machines.otherNode(host),
          ...AS_A_TEST,
        ),
      moves: 'all',
    },
    'its disk is full': diskFull('all'),
    'its vote cannot be written': voteUnwritable,
  },
  'the other node': {
    'the cable to the clients is pulled': pulled('nothing', CLIENTS),
    'it is heard by the clients and hears nobody': deaf('nothing', CLIENTS),
    'it hears the clients and nobody hears it': mute('nothing', CLIENTS),
    'all cables are pulled': pulled('nothing', CLIENTS, OTHER_NODE),
    'the power goes': powerCut('nothing'),
    'the service is stopped': stopped('nothing'),
    'its disk is full': diskFull('nothing'),
    'its vote cannot be written': voteUnwritable,
  },
  'the third machine': {
    'its cable is pulled': pulled('nothing', CLIENTS),
    'it is heard and hears nobody': deaf('nothing', CLIENTS),
    'it hears the others and nobody hears it': mute('nothing', CLIENTS),
    'the power goes': powerCut('nothing'),
    'the service is stopped': stopped('nothing'),
    'its disk is full': diskFull('nothing'),
    'its vote cannot be written': voteUnwritable,
  },
} satisfies Record<string, Record<string, Fault>>;

export type Where = keyof typeof faults;
