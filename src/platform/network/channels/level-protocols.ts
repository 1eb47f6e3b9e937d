/**
 * Hosts state their format levels in the TLS handshake, as ALPN protocols (RFC 7301). Only nodes read the level from
 * the register, so without this a forgotten hub of an earlier version would deliver mail by outdated rules.
 *
 * A host's service states none. It must answer every version, so that an outdated host can be named, and can learn from
 * the register why it is shut out.
 */
import type { TLSSocket } from 'node:tls';
import { HIGHEST_LEVEL, PREVIOUS_LEVEL, UNSTATED_LEVEL } from '../../../base/format-levels.ts';
import type { EndpointName } from '../../../base/wire/network.ts';

const PREFIX = 'holdfast-level-';
/** The server picks the first that the caller offers too. */
const PROTOCOLS = [HIGHEST_LEVEL, PREVIOUS_LEVEL].map((level) => `${PREFIX}${level}`);

function statesLevel(endpoint: EndpointName): boolean {
  return !/^[^/]*\/cluster$/.test(endpoint);
}

/** The TLS options for both ends of a connection to `endpoint`. */
export function levelOptions(endpoint: EndpointName): { readonly ALPNProtocols?: string[] } {
  return statesLevel(endpoint) ? { ALPNProtocols: PROTOCOLS } : {};
}

/** The highest level at which both ends run. A connection to a service suits every level. */
export function commonLevel(endpoint: EndpointName, { alpnProtocol }: TLSSocket): number {
  if (!statesLevel(endpoint)) return Number.POSITIVE_INFINITY;
  return alpnProtocol ? Number(alpnProtocol.slice(PREFIX.length)) : UNSTATED_LEVEL;
}
