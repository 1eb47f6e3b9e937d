/** Planted bugs between users, front ends and copies: every process runs, but no user is served. */
import type { Channel, Network } from '../../base/wire/network.ts';
import type { AddressPort } from '../../cluster/addresses/address-manager.ts';
import { copyNotices } from '../../copy-api/copy-protocol.ts';
import { altered } from '../bug-ports.ts';
import { spreadPair, twoFrontEnds } from '../seed-profile.ts';
import type { PlantedBug } from './planted-bug.ts';

/** The front end heeds only the first state that a copy reports after connecting. */
function believedOnce(channel: Channel): Channel {
  let hasHeard = false;
  return altered(channel, {
    onFrame: (handler) =>
      channel.onFrame((bytes) => {
        const isState = bytes.includes(copyNotices.state);
        if (isState && hasHeard) return;
        hasHeard ||= isState;
        handler(bytes);
      }),
  });
}

function asksOnce(network: Network): Network {
  return altered(network, {
    connect: async (endpoint, timeoutMs) => believedOnce(await network.connect(endpoint, timeoutMs)),
  });
}

function releasesAllFirst(port: AddressPort): AddressPort {
  let count = 0;
  return altered(port, {
    hold: (addresses) => {
      if (addresses.length !== count) port.hold([]);
      count = addresses.length;
      port.hold(addresses);
    },
  });
}

function remembersLoss(port: AddressPort): AddressPort {
  let state: 'starting' | 'reached' | 'lost' = 'starting';
  return altered(port, {
    reaches: (storageGroup) => {
      if (port.reaches(storageGroup)) state = state === 'lost' ? state : 'reached';
      else if (state === 'reached') state = 'lost';
      return state === 'reached';
    },
  });
}

const common = { breaks: 'L7', topology: twoFrontEnds, mode: 'sync', budgetSeeds: 40 } as const;
const spread = { ...common, topology: spreadPair, hasLongFaults: true };

export const frontEndBugs: readonly PlantedBug[] = [
  {
    ...common,
    name: 'closed front end keeps the address',
    what: 'a host reports its front end as open whenever its service runs',
    faults: ['front end closed'],
    ports: { wrapAddresses: (port) => altered(port, { frontEnd: () => port.frontEnd() && 'open' }) },
  },
  {
    ...common,
    name: 'copy that no front end reaches stays',
    what: 'a copy does not report which front ends are connected to it',
    faults: ['front ends lose the active copy'],
    ports: { wrapCallers: () => undefined },
  },
  {
    ...common,
    name: 'front end asks once',
    what: 'a front end checks whether a copy is active only when it connects',
    faults: ['move', 'copy killed'],
    ports: { wrapFrontEndNetwork: asksOnce },
  },
  {
    ...spread,
    name: 'addresses added afresh',
    what: 'a host releases all its addresses whenever it gains or loses one',
    breaks: 'S28',
    faults: ['front end closed'],
    ports: { wrapAddresses: releasesAllFirst },
  },
  {
    ...spread,
    name: 'address never returns',
    what: 'a host whose front end has once lost the active copy believes that for ever',
    breaks: 'L9',
    faults: ['front end loses the active copy'],
    ports: { wrapAddresses: remembersLoss },
  },
  {
    ...spread,
    name: 'cut-off front end keeps its address',
    what: 'the host that serves does not look at which front ends are connected',
    faults: ['front end loses the active copy'],
    ports: { wrapAddresses: (port) => altered(port, { frontEndsAt: () => [] }) },
  },
];
