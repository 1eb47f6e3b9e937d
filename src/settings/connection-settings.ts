/** A front end's connection limits. They are stored in the register, once for each protocol. */
import type { Settings } from './setting.ts';

export const MAX_CONNECTIONS = 100_000;

export function connectionSettings(inSum: number, ofAddress: number) {
  const connections = { kind: 'count', least: 1, most: MAX_CONNECTIONS } as const;
  return {
    maxConnections: {
      ...connections,
      name: 'MaxConnections',
      byDefault: inSum,
      description: 'The maximum number of concurrent connections per front end.',
    },
    maxConnectionsPerAddress: {
      ...connections,
      name: 'MaxConnectionFromSingleIP',
      byDefault: ofAddress,
      description: 'The maximum number of connections from one address.',
    },
    trustedAddresses: {
      name: 'TrustedAddresses',
      kind: 'addresses',
      byDefault: [],
      description:
        'Addresses and networks shared by many users, such as a webmail server or an office; they are exempt from MaxConnectionFromSingleIP.',
    },
  } as const satisfies Settings;
}
