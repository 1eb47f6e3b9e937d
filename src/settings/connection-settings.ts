/** How many clients a front end has at once. It stands in the register, once for IMAP and once for SMTP. */
import { neededLevel } from '../base/format-levels.ts';
import type { Settings } from './setting.ts';

export const MAX_CONNECTIONS = 100_000;
const connections = { kind: 'count', least: 1, most: MAX_CONNECTIONS, level: neededLevel.frontEndSettings } as const;

export function connectionSettings(inSum: number, ofAddress: number) {
  return {
    maxConnections: {
      ...connections,
      name: 'MaxConnections',
      byDefault: inSum,
      description: 'How many connections a front end has at once.',
    },
    maxConnectionsPerAddress: {
      ...connections,
      name: 'MaxConnectionFromSingleIP',
      byDefault: ofAddress,
      description: 'How many of them may come from one address.',
    },
    trustedAddresses: {
      name: 'TrustedAddresses',
      kind: 'addresses',
      level: neededLevel.frontEndSettings,
      byDefault: [],
      description:
        'Addresses and networks behind which many people are, such as a webmail server or an office: MaxConnectionFromSingleIP does not count for them.',
    },
  } as const satisfies Settings;
}
