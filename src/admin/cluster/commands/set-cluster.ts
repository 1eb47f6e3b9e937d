/**
 * Set-Cluster: what holds for the whole cluster. The hosts come to a new takeover time by themselves, each as far as
 * the others allow (cluster/register/takeover-times.ts); the command only says it, and watches.
 */
import { z } from 'zod';
import { present } from '../../../base/assert.ts';
import { neededLevel } from '../../../base/format-levels.ts';
import { Problem } from '../../../base/problem.ts';
import { CLUSTER } from '../../../cluster/addresses/address-owners.ts';
import { mustWriteLevel } from '../../../cluster/register/format-level.ts';
import { setTakeoverTime, slowToObey } from '../../../cluster/register/takeover-times.ts';
import { MAX_GRACE_MS, MIN_GRACE_MS, TIME_STEP_MS } from '../../../cluster/timing.ts';
import { declareCommand } from '../../command.ts';
import type { AdminContext } from '../../context.ts';
import { parseDuration, printSeconds } from '../../quantities.ts';
import { lineOfText } from '../../schemas.ts';
import { addressParameters, changeMovingAddresses } from '../moving-addresses.ts';

const SECOND_MS = 1_000;
const RANGE = `${printSeconds(MIN_GRACE_MS)} to ${printSeconds(MAX_GRACE_MS)}`;

export const setCluster = declareCommand({
  name: 'Set-Cluster',
  synopsis: 'Changes how long a silent host is watched before another one takes over, and the address of the cluster.',
  description:
    "A longer time spares takeovers where machines or lines stand still for moments; people wait that much longer when a machine has really died. It changes while everything runs, and no two hosts ever serve at once: with a longer time every host is patient first, with a shorter one the leases of before run out first. A host that is down obeys it when it is back, and until then the longer time holds. The cluster's own address leads to one of its nodes, for the console and for commands over HTTP; people's programs may use it, too. It moves like that of a clustered mailbox server (Set-ClusteredMailboxServer).",
  parameters: () =>
    z.strictObject({
      TakeoverTime: lineOfText(40)
        .refine((text) => isInRange(parseDuration(text, SECOND_MS)), `a time of ${RANGE}, such as 5s`)
        .optional()
        .describe(`${RANGE}; 1.9 s by default. A number alone is in seconds.`),
      ...addressParameters,
    }),
  permission: 'Server Administrator',
  change: {
    asks: false,
    describe: ({ TakeoverTime: time }) =>
      time === undefined ? 'Change the address of the cluster' : `Let hosts take over after ${time}`,
  },
  examples: [
    { line: 'Set-Cluster -TakeoverTime 5s', what: 'Leaves a machine that stands still for four seconds where it is.' },
    { line: 'Set-Cluster -TakeoverTime 1.9s', what: 'As it was in the beginning.' },
    { line: 'Set-Cluster -Address 192.0.2.30', what: 'The console is at this address, whichever nodes are up.' },
  ],
  handler: async (context, { TakeoverTime: text, ...given }) => {
    const hasAddress = given.Address !== undefined || given.AddressCommand !== undefined;
    if (hasAddress) await changeMovingAddresses(context, CLUSTER, given);
    if (text === undefined && hasAddress) return;
    if (text === undefined) {
      throw new Problem('NothingToSet', 'Cannot change the cluster: say -TakeoverTime, -Address or -AddressCommand.');
    }
    mustWriteLevel(await context.register(), neededLevel.takeoverTime, 'Cannot change the takeover time');
    const timeMs = present(parseDuration(text, SECOND_MS), 'The schema has read it');
    const takeoverMs = Math.round(timeMs / TIME_STEP_MS) * TIME_STEP_MS;
    await context.changeRegister((current) => setTakeoverTime(current, takeoverMs));
    await watchHosts(context, takeoverMs);
  },
});

function isInRange(timeMs: number | undefined): boolean {
  return timeMs !== undefined && timeMs >= MIN_GRACE_MS && timeMs <= MAX_GRACE_MS;
}

/** Who is down is not waited for. */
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
    `${missing.join(', ')} will obey it later: until then the longer time holds. Get-Cluster shows when all do`,
  );
}
