/**
 * Set-Cluster: changes cluster-wide settings. A new failover timeout is only recorded and awaited: each host adopts it
 * as far as the others allow (cluster/register/failover/takeover-times.ts).
 */

import { z } from 'zod';
import { present } from '../../../base/assert.ts';
import { Problem } from '../../../base/problem.ts';
import { CLUSTER } from '../../../cluster/addresses/address-owners.ts';
import { setTakeoverTime, slowToObey } from '../../../cluster/register/failover/takeover-times.ts';
import { declareCommand } from '../../command.ts';
import type { AdminContext } from '../../context.ts';
import { printSeconds } from '../../parameters/quantities.ts';
import { lineOfText } from '../../parameters/schemas.ts';
import { addressParameters, changeMovingAddresses, changesAddresses } from '../floating-addresses.ts';
import { parseTakeoverTime, TAKEOVER_RANGE } from '../takeover-time.ts';
import { switchWitnessLog } from '../witness-log-switch.ts';

export const setCluster = declareCommand({
  name: 'Set-Cluster',
  synopsis: 'Sets the failover timeout, the witness log and the floating IP address of the cluster.',
  description:
    "A longer timeout avoids failovers when machines or links stall briefly, but users wait that much longer after a real failure. The change needs no downtime, and two hosts never serve at once: a longer timeout is first applied on every host, and a shorter one waits for the old leases to expire. A host that is down applies it when it returns; until then the longer timeout is used. The cluster's own address points to one of its nodes, for the console and the HTTP API; mail clients may use it too. It floats like that of a clustered mailbox server (Set-ClusteredMailboxServer). With the witness log, a witness host keeps the changes that a node misses while it is off, so new mail stays on two machines. It cannot be turned off while a storage group that depends on it has no active copy.",
  parameters: () =>
    z.strictObject({
      TakeoverTime: lineOfText(40)
        .refine((text) => parseTakeoverTime(text) !== undefined, `a time of ${TAKEOVER_RANGE}, such as 5s`)
        .optional()
        .describe(`${TAKEOVER_RANGE}; 1.9 s by default. A plain number means seconds.`),
      WitnessLog: z
        .boolean()
        .describe('Whether a witness host keeps the log while a node is off. It is on in new clusters.')
        .optional(),
      ...addressParameters,
    }),
  permission: 'Server Administrator',
  change: {
    asks: false,
    describe: ({ TakeoverTime: time, WitnessLog: keepsLogs }) => {
      if (keepsLogs === undefined)
        return time === undefined ? 'Change the address of the cluster' : `Let hosts take over after ${time}`;
      return `Turn the witness log ${keepsLogs ? 'on' : 'off'}${time === undefined ? '' : `, and let hosts take over after ${time}`}`;
    },
  },
  examples: [
    { line: 'Set-Cluster -TakeoverTime 5s', what: 'Tolerates a machine that stalls for four seconds.' },
    { line: 'Set-Cluster -TakeoverTime 1.9s', what: 'Restores the default.' },
    { line: 'Set-Cluster -WitnessLog:true', what: 'Keeps new mail on two machines while a node is off.' },
    { line: 'Set-Cluster -Address 192.0.2.30', what: 'The console is at this address, whichever nodes are up.' },
  ],
  handler: async (context, { TakeoverTime: text, WitnessLog: keepsLogs, ...given }) => {
    if (keepsLogs !== undefined) await switchWitnessLog(context, keepsLogs);
    const hasAddress = changesAddresses(given);
    if (hasAddress) await changeMovingAddresses(context, CLUSTER, given);
    if (text === undefined && (hasAddress || keepsLogs !== undefined)) return;
    if (text === undefined) {
      throw new Problem(
        'NothingToSet',
        'Cannot change the cluster: give -TakeoverTime, -WitnessLog, -Address, -AddressCommand or -SpreadAddresses.',
      );
    }
    const takeoverMs = present(parseTakeoverTime(text), 'The schema has read it');
    await context.changeRegister((current) => setTakeoverTime(current, takeoverMs));
    await watchHosts(context, takeoverMs);
  },
});

/** Hosts that are down are not waited for. */
async function watchHosts(context: AdminContext, takeoverMs: number): Promise<void> {
  const reports = await context.hostReports();
  const slow = slowToObey(await context.register());
  const silent = slow.filter((host) => reports.some((report) => report.host === host && !report.reachable));
  const time = printSeconds(takeoverMs);
  if (silent.length === 0 && (await context.untilRegister((document) => slowToObey(document).length === 0))) {
    return context.reportProgress(`every host takes over after ${time} from now on`);
  }
  const missing = silent.length > 0 ? silent : slowToObey(await context.register());
  context.reportProgress(
    `${missing.join(', ')} will apply it later: until then the longer time is used. Get-Cluster shows which hosts are pending`,
  );
}
