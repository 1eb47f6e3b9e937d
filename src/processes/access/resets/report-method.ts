/** The request by which an access process reports its connections to another host that may take their address. */
import * as v from 'valibot';
import { neededLevel } from '../../../base/format-levels.ts';
import { defineMethod, type RequestOf, type ResponseOf } from '../../../base/wire/method.ts';
import type { EndpointName } from '../../../base/wire/network.ts';
import { list, text } from '../../../base/wire/schemas.ts';
import { isValidKey } from './connection-list.ts';
import { resetLimits } from './limits.ts';

const addresses = list(text(45), 1_000);
const connections = (most: number) => list(v.pipe(text(128), v.check(isValidKey)), most);

/** The first report on a channel starts a new list. The later ones change it. */
export const reportConnections = defineMethod('report-connections', {
  callers: ['mailbox'],
  level: neededLevel.connectionReports,
  timeoutMs: resetLimits.reportTimeoutMs,
  request: v.object({
    /** Identifies one run of one process. */
    reporter: text(64),
    /** The addresses that the reporter serves. It has abandoned its connections to any other. */
    held: addresses,
    opened: connections(resetLimits.connectionsPerReport),
    closed: connections(resetLimits.connectionsPerReport),
  }),
  response: v.object({
    /** The addresses that the receiver serves. It resets the abandoned connections to them. */
    held: addresses,
    /** The connections that the reporter's own host had to its addresses, before the reporter started. */
    inherited: connections(resetLimits.maxConnections),
  }),
});

export type Report = RequestOf<typeof reportConnections>;
export type Receipt = ResponseOf<typeof reportConnections>;

/** The host's service hands these connections to its first access process. */
export function accessEndpoint(host: string): EndpointName {
  return `${host}/access`;
}
