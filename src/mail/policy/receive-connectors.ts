/** Receive connectors: the IP addresses of devices that may send to other domains without a login. */
import { IpRangeSet } from './ip-ranges.ts';
import type { PolicyPart } from './policy-part.ts';

export interface ReceiveConnector {
  readonly name: string;
  readonly ranges: readonly string[];
  readonly isEnabled: boolean;
}

export const receiveConnectorsPart: PolicyPart<readonly ReceiveConnector[]> = { name: 'receive-connectors', empty: [] };

export function compileDevices(connectors: readonly ReceiveConnector[]): IpRangeSet {
  return new IpRangeSet(connectors.flatMap(({ ranges, isEnabled }) => (isEnabled ? ranges : [])));
}
