/** Set-TransportConfig: what holds for all hubs. */
import { z } from 'zod';
import { Problem } from '../../base/problem.ts';
import { setTransport } from '../../cluster/register/configuration-changes.ts';
import { LARGEST_MESSAGE_BYTES, MAX_DUMPSTER_MS } from '../../mail/transport-settings.ts';
import { declareCommand } from '../command.ts';
import { connectionParameters, givenConnections } from '../connection-parameters.ts';
import { mustWriteThirdLevel } from '../local-copy.ts';
import { printSize } from '../mailbox-limits.ts';
import { DAY_MS, parseDuration, parseSize } from '../quantities.ts';
import { lineOfText } from '../schemas.ts';
import { setSendingTimes, timeParameters } from '../sending-times.ts';

/** The seeds' advice, so that one large message does not push everything else out. */
const ADVISED_BYTES = 1.5 * LARGEST_MESSAGE_BYTES;
const MOST_BYTES = 1024 ** 4;

export const setTransportConfig = declareCommand({
  name: 'Set-TransportConfig',
  synopsis: 'Sets what holds for all hubs.',
  description:
    'Sets whether the hubs look who mail from outside is really from, how many servers and mail programs may be connected to each of them, and the bounds of the transport dumpster, which matters in mode async: delivered mail that every hub keeps for a while, and delivers once more when a takeover may have lost it. Every hub learns them within a few seconds; one that is away, when it is back. With 0 nothing is kept.',
  parameters: () =>
    z.strictObject({
      MaxDumpsterSizePerStorageGroup: lineOfText(40)
        .refine((text) => (parseSize(text) ?? MOST_BYTES + 1) <= MOST_BYTES, 'a size of up to 1 TB, such as 75MB')
        .describe('The most that a hub keeps, such as 75MB.')
        .optional(),
      MaxDumpsterTime: lineOfText(40)
        .refine(
          (text) => (parseDuration(text, DAY_MS) ?? MAX_DUMPSTER_MS + 1) <= MAX_DUMPSTER_MS,
          'a time of up to 7 days, such as 7.00:00:00',
        )
        .describe('How long a hub keeps a message at most, such as 7.00:00:00.')
        .optional(),
      CheckSenders: z
        .boolean()
        .describe(
          'Whether mail from outside is checked (SPF, DKIM, DMARC, ARC), and Authentication-Results says the result.',
        )
        .optional(),
      SpamFilter: lineOfText(300)
        .regex(/^(https?:\/\/[^\s/]+\/?|none)$/i, 'http://, a name and a port are wanted, or none')
        .describe('The address of an rspamd that judges mail from outside, as each hub reaches it; none: no filter.')
        .optional(),
      ...timeParameters,
      ...connectionParameters,
    }),
  permission: 'Server Administrator',
  change: { asks: false, describe: () => 'Change the settings of all hubs' },
  columns: [],
  table: [],
  examples: [
    {
      line: 'Set-TransportConfig -MaxDumpsterSizePerStorageGroup 75MB -MaxDumpsterTime 7.00:00:00',
      what: 'Has room for one and a half of the largest messages.',
    },
    { line: 'Set-TransportConfig -CheckSenders:false', what: 'Another server in front does that already.' },
    {
      line: 'Set-TransportConfig -SpamFilter http://127.0.0.1:11333',
      what: 'Asks the rspamd that runs on each host with the role hub.',
    },
  ],
  handler: async (context, parameters) => {
    const { MaxDumpsterSizePerStorageGroup: size, MaxDumpsterTime: time, CheckSenders: checksSenders } = parameters;
    const spamFilter = parameters.SpamFilter?.replace(/^none$/i, '');
    const cannot = 'Cannot change the settings of the hubs';
    const { DelayNotificationTimeout: delay, MessageExpirationTimeout: expiration } = parameters;
    const connections = givenConnections(parameters);
    if ([size, time, checksSenders, spamFilter, delay, expiration, connections].every((each) => each === undefined)) {
      throw new Problem(
        'NothingToSet',
        `${cannot}: nothing was given. Get-Help Set-TransportConfig lists what there is.`,
      );
    }
    mustWriteThirdLevel(await context.register(), cannot);
    if (delay !== undefined || expiration !== undefined) await setSendingTimes(context, { delay, expiration });
    const maxDumpsterBytes = size === undefined ? undefined : parseSize(size);
    const maxDumpsterMs = time === undefined ? undefined : parseDuration(time, DAY_MS);
    if (maxDumpsterBytes !== undefined && maxDumpsterBytes < ADVISED_BYTES) {
      context.reportProgress(
        `Warning: ${printSize(maxDumpsterBytes)} is less than 1.5 times the largest message: one of ${printSize(LARGEST_MESSAGE_BYTES)} pushes the others out. ${printSize(ADVISED_BYTES)} is enough`,
      );
    }
    await context.changeRegister((document) =>
      setTransport(document, {
        ...(maxDumpsterBytes === undefined ? {} : { maxDumpsterBytes }),
        ...(maxDumpsterMs === undefined ? {} : { maxDumpsterMs }),
        ...(checksSenders === undefined ? {} : { checksSenders }),
        ...(spamFilter === undefined ? {} : { spamFilter }),
        ...(connections && { connections: { ...document.transport?.connections, ...connections } }),
      }),
    );
    return [];
  },
});
