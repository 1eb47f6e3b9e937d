/**
 * The service's use of the cluster's networks: it sends heartbeats on each, chooses a network by them, closes the
 * connections over a lost one so that they are reopened over the next, and reports one that is back.
 */
import type { Cancel } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import type { Announcements } from '../../cluster/heartbeat/announcements.ts';
import { isLoss, type LinkState } from '../../cluster/heartbeat/heartbeat-link.ts';
import { Heartbeats, type LinkStatus } from '../../cluster/heartbeat/heartbeats.ts';
import { type HostConfig, hostEntry, networksOf } from '../../platform/config/config.ts';
import { isConnected } from '../../platform/network/network-cards.ts';
import { openUdpDatagrams } from '../../platform/network/udp-datagrams.ts';
import { machineClock, machineRandom } from '../../platform/process/machine.ts';
import { heartbeatKeysIn, readHeartbeatKey } from '../security/heartbeat-key.ts';
import { CableWatch } from './cable-watch.ts';

/** Connections return to a network that has been up for so long. */
const BACK_AFTER_MS = 5_000;

export interface HostNetworks {
  start(): void;
  stop(): void;
  /** Hosts or networks have come, gone or changed. */
  hostsChanged(): void;
  /** Reads the heartbeat keys again. */
  keysChanged(): void;
  isDown(peer: string, network: string): boolean;
  /** The time since the peer's last heartbeat on any network, or since the start. Infinite without heartbeats. */
  silentForMs(peer: string): number;
  /** What this host's heartbeats say; empty without heartbeats. */
  status(): readonly LinkStatus[];
}

export function openHostNetworks(options: {
  readonly config: HostConfig;
  readonly dataFolder: string;
  readonly announcements: Announcements;
  readonly logger: Logger;
  readonly onLost: (peer: string, network: string) => void;
  /** It was lost, and has worked for a while since. */
  readonly onBack: (peer: string, network: string) => void;
  /** Called when the state of any link to another host has changed. */
  readonly onChange: () => void;
}): HostNetworks {
  const { config, dataFolder, logger, onLost, onChange } = options;
  const key = readHeartbeatKey(dataFolder, logger);
  if (key === undefined) return silent;
  const networks = (): ReturnType<typeof networksOf> => networksOf(config);
  const portOf = (host: string): number => hostEntry(config, host).clusterPort;
  const datagrams = openUdpDatagrams({ host: config.host, networks, portOf, logger });
  const openedMs = machineClock.monotonicMs();
  const backs = new BackForAWhile(options.onBack);
  const secret = { clusterId: config.cluster.id, key, otherKeys: [] };
  const keysChanged = (): void => void Object.assign(secret, heartbeatKeysIn(dataFolder, logger));
  keysChanged();
  const heartbeats = new Heartbeats({
    host: config.host,
    networks,
    secret,
    datagrams,
    announcements: options.announcements,
    clock: machineClock,
    random: machineRandom,
    logger,
    onChange: (peer, network, state, before) => {
      backs.note(peer, network, state);
      if (isLoss(before, state)) onLost(peer, network);
      onChange();
    },
  });
  const cables = new CableWatch({
    host: config.host,
    networks,
    isConnected,
    onOut: ({ name, addresses }) => {
      for (const peer of Object.keys(addresses)) if (peer !== config.host) onLost(peer, name);
      onChange();
    },
    clock: machineClock,
    logger,
  });
  return {
    start: () => {
      heartbeats.start();
      cables.start();
    },
    stop: () => {
      heartbeats.stop();
      cables.stop();
    },
    hostsChanged: () => {
      datagrams.networksChanged();
      heartbeats.hostsChanged();
    },
    keysChanged,
    isDown: (peer, network) => cables.isOut(network) || heartbeats.isDown(peer, network),
    silentForMs: (peer) => heartbeats.silentMs(peer) ?? machineClock.monotonicMs() - openedMs,
    status: () => heartbeats.status(),
  };
}

/** A network that has just come back may go again: what runs well over another one is not moved for a moment's sake. */
class BackForAWhile {
  readonly #onBack: (peer: string, network: string) => void;
  readonly #pending = new Map<string, Cancel>();

  constructor(onBack: (peer: string, network: string) => void) {
    this.#onBack = onBack;
  }

  note(peer: string, network: string, state: LinkState): void {
    const way = `${peer}/${network}`;
    this.#pending.get(way)?.();
    this.#pending.delete(way);
    if (state !== 'up') return;
    const cancel = machineClock.after(BACK_AFTER_MS, () => {
      this.#pending.delete(way);
      this.#onBack(peer, network);
    });
    this.#pending.set(way, cancel);
  }
}

const silent: HostNetworks = {
  start: () => undefined,
  stop: () => undefined,
  hostsChanged: () => undefined,
  keysChanged: () => undefined,
  isDown: () => false,
  silentForMs: () => Number.POSITIVE_INFINITY,
  status: () => [],
};
