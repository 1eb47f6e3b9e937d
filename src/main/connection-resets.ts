/** Wires up an access process's reports and resets of the connections to floating addresses. */
import { randomUUID } from 'node:crypto';
import { receiveSockets } from '../platform/network/channels/socket-pipe.ts';
import { sendSyn } from '../platform/network/floating-addresses/send-syn.ts';
import { machineClock } from '../platform/process/machine.ts';
import { FloatingConnections } from '../processes/access/resets/floating-connections.ts';
import { accessEndpoint } from '../processes/access/resets/report-method.ts';
import type { ResetRoundsOptions } from '../processes/access/resets/reset-rounds.ts';
import { otherCandidates } from '../service/network/host-addresses.ts';
import { gateBy } from '../service/security/host-callers.ts';
import type { RoleParts } from './role-parts.ts';

export function floatingConnections(
  { config, network, logger }: RoleParts,
  serversAt: ResetRoundsOptions['serversAt'],
): FloatingConnections {
  const reports = { reporter: randomUUID(), receivers: () => otherCandidates(config), network };
  return new FloatingConnections({ ...reports, serversAt, sendSyn, clock: machineClock, logger });
}

/** It binds no port. The service hands the connections over, and only to the host's first access process. */
export function receiveReports({ config, network }: RoleParts, { receiver }: FloatingConnections): void {
  const gate = gateBy(config);
  network.listen(accessEndpoint(config.host), (channel) => receiver.accept(channel, gate));
  receiveSockets((arrival) => network.take(arrival));
}
