/** Set-ClusterNetwork: changes a network's role, priority and heartbeats while the cluster runs. */
import { z } from 'zod';
import { Problem } from '../../../base/problem.ts';
import {
  MAX_HEARTBEAT_INTERVAL_MS,
  MAX_NETWORK_PRIORITY,
  MAX_TOLERATED_HEARTBEATS,
  MIN_HEARTBEAT_INTERVAL_MS,
  MIN_TOLERATED_HEARTBEATS,
} from '../../../cluster/limits.ts';
import type { HeartbeatSettings } from '../../../cluster/networks/cluster-network.ts';
import { declareCommand } from '../../command.ts';
import { networkCalled } from '../../network-facts.ts';
import { name } from '../../parameters/schemas.ts';
import { setNetwork } from '../cluster-networks.ts';

/** The allowed range of the time without heartbeats after which a network counts as down. */
const LEAST_SILENCE_MS = 500;
const MOST_SILENCE_MS = 30_000;

export const setClusterNetwork = declareCommand({
  name: 'Set-ClusterNetwork',
  synopsis: 'Changes the role, the priority or the heartbeats of a network.',
  description:
    'Every host writes the change to its holdfast.yaml (keeping comments) and applies it immediately: affected connections reconnect over their new network. If another network has that priority, the two are swapped. The change is refused if it would cut off nodes or clients, and prints a warning if everything would depend on one network. A host that is down applies it when it returns. Heartbeats only detect network failures and never trigger a failover: for that, see Set-Cluster.',
  parameters: () =>
    z.strictObject({
      Identity: name('The network.'),
      Role: z
        .enum(['private', 'public', 'mixed'])
        .optional()
        .describe('private (between nodes), public (clients) or mixed (both).'),
      Priority: z
        .int()
        .min(1)
        .max(MAX_NETWORK_PRIORITY)
        .optional()
        .describe('Connections use the lowest number that is up.'),
      HeartbeatIntervalMs: z
        .int()
        .min(MIN_HEARTBEAT_INTERVAL_MS)
        .max(MAX_HEARTBEAT_INTERVAL_MS)
        .optional()
        .describe('Milliseconds between heartbeats. Default: 250.'),
      ToleratedHeartbeats: z
        .int()
        .min(MIN_TOLERATED_HEARTBEATS)
        .max(MAX_TOLERATED_HEARTBEATS)
        .optional()
        .describe('How many may be missed in a row before the network is considered down. Default: 8.'),
    }),
  permission: 'Server Administrator',
  change: {
    asks: false,
    describe: ({ Identity: identity, ...settings }) => `Make ${identity} ${wordsOf(settings).join(', ')}`,
  },
  examples: [
    {
      line: 'Set-ClusterNetwork Public -Role mixed',
      what: 'Lets traffic between nodes use it if the private network fails.',
    },
    { line: 'Set-ClusterNetwork Replication -Priority 1', what: 'Makes it the preferred network.' },
    {
      line: 'Set-ClusterNetwork Public -HeartbeatIntervalMs 1000 -ToleratedHeartbeats 10',
      what: 'Switches networks only after ten seconds without heartbeats.',
    },
  ],
  handler: async (context, { Identity: identity, ...settings }) => {
    const { Role: role, Priority: priority } = settings;
    if (wordsOf(settings).length === 0) {
      throw new Problem(
        'NothingToSet',
        'Cannot change a network: give -Role, -Priority, -HeartbeatIntervalMs or -ToleratedHeartbeats.',
      );
    }
    const { name: network, heartbeat: before } = networkCalled(context.networks, identity);
    const heartbeat = heartbeatOf(network, before, settings);
    const change = { what: 'set', network, role, priority } as const;
    const isKnown = await setNetwork(context, heartbeat === undefined ? change : { ...change, heartbeat });
    if (isKnown) context.reportProgress(`every host has the new settings of ${network}`);
  },
});

interface Settings {
  readonly Role?: string | undefined;
  readonly Priority?: number | undefined;
  readonly HeartbeatIntervalMs?: number | undefined;
  readonly ToleratedHeartbeats?: number | undefined;
}

function wordsOf({ Role, Priority, HeartbeatIntervalMs, ToleratedHeartbeats }: Settings): readonly string[] {
  return [
    ...(Role === undefined ? [] : [Role]),
    ...(Priority === undefined ? [] : [`priority ${Priority}`]),
    ...(HeartbeatIntervalMs === undefined ? [] : [`a heartbeat every ${HeartbeatIntervalMs} ms`]),
    ...(ToleratedHeartbeats === undefined ? [] : [`lost after ${ToleratedHeartbeats} missing heartbeats`]),
  ];
}

/** Undefined if the heartbeat settings do not change. Problem('HeartbeatsUnfit') */
function heartbeatOf(network: string, before: HeartbeatSettings, settings: Settings): HeartbeatSettings | undefined {
  const { HeartbeatIntervalMs: intervalMs, ToleratedHeartbeats: toleratedMissed } = settings;
  if (intervalMs === undefined && toleratedMissed === undefined) return undefined;
  const heartbeat = {
    intervalMs: intervalMs ?? before.intervalMs,
    toleratedMissed: toleratedMissed ?? before.toleratedMissed,
  };
  const silenceMs = heartbeat.intervalMs * heartbeat.toleratedMissed;
  if (silenceMs >= LEAST_SILENCE_MS && silenceMs <= MOST_SILENCE_MS) return heartbeat;
  const why =
    silenceMs < LEAST_SILENCE_MS
      ? 'a machine that is only busy can be silent for that long'
      : 'connections would notice the loss long before';
  throw new Problem(
    'HeartbeatsUnfit',
    `Cannot change the heartbeats of ${network}: ${heartbeat.toleratedMissed} heartbeats, one every ${heartbeat.intervalMs} ms, take ${silenceMs} ms, and ${why}. Give -HeartbeatIntervalMs and -ToleratedHeartbeats whose product is ${LEAST_SILENCE_MS} to ${MOST_SILENCE_MS} ms.`,
  );
}
