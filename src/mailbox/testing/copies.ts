/** Copies of one storage group on two hosts of a memory network, as their processes would serve them. */
import type { Clock } from '../../base/clock.ts';
import { silentLogger } from '../../base/logger.ts';
import { MemoryNetwork } from '../../base/testing/memory-network.ts';
import type { Channel } from '../../base/wire/network.ts';
import { CopyFinder } from '../../copy-api/client/copy-finder.ts';
import { acceptLanes } from '../../copy-api/client/copy-lanes.ts';
import { type CopyHello, copyEndpoint, decodeHello, LANES_SERVICE } from '../../copy-api/copy-protocol.ts';
import { type ChannelPace, directoryLimits } from '../../copy-api/limits.ts';
import type { CopyStore } from '../committed.ts';
import { CopyService, type CopyServiceOptions } from '../copy-service.ts';
import { searchHere } from './search-here.ts';

export const STORAGE_GROUP = 'First Storage Group';
export const HOSTS = ['node1', 'node2'] as const;

export type CopyHost = (typeof HOSTS)[number];

type MoreOptions = Pick<CopyServiceOptions, 'site' | 'dav' | 'attachments' | 'track'>;

export class Copies {
  readonly network: MemoryNetwork;
  readonly services: ReadonlyMap<CopyHost, CopyService>;
  /** For channels whose hello names another service than mail. */
  onOther: ((hello: CopyHello, channel: Channel, host: CopyHost) => void) | undefined;
  readonly storageGroup: string;
  readonly #clock: Clock;
  #epoch = 0;

  constructor(clock: Clock, network = new MemoryNetwork(), storageGroup = STORAGE_GROUP, more: MoreOptions = {}) {
    this.#clock = clock;
    this.storageGroup = storageGroup;
    this.network = network;
    this.services = new Map(HOSTS.map((host) => [host, this.#listen(host, more)]));
  }

  get epoch(): number {
    return this.#epoch;
  }

  finder(from = 'hub', pace: ChannelPace = directoryLimits): CopyFinder {
    return new CopyFinder({
      network: this.network.host(from),
      clock: this.#clock,
      logger: silentLogger,
      storageGroup: this.storageGroup,
      hosts: HOSTS,
      pace,
    });
  }

  /** `host` becomes active under the next epoch; the other host is deactivated. */
  activate(host: CopyHost, store: CopyStore, lossy = false, epoch = this.#epoch + 1): void {
    this.#epoch = epoch;
    for (const [name, service] of this.services) if (name !== host) service.deactivate(this.#epoch);
    this.services.get(host)?.activate({ epoch: this.#epoch, lossy, mode: 'sync', store });
  }

  /** Simulates a crash of `host`. */
  crash(host: CopyHost): void {
    this.services.get(host)?.deactivate(0);
    this.network.cut(host);
  }

  #listen(host: CopyHost, more: MoreOptions): CopyService {
    const service = new CopyService({
      storageGroup: this.storageGroup,
      host,
      clock: this.#clock,
      logger: silentLogger,
      gate: () => undefined,
      searchReader: searchHere,
      ...more,
    });
    const accept = (channel: Channel): void =>
      channel.onFrame((frame) => {
        const hello = decodeHello(frame);
        if (hello.service === 'mail') service.serve(channel, hello);
        else if (hello.service === LANES_SERVICE) acceptLanes(channel, accept);
        else this.onOther?.(hello, channel, host);
      });
    this.network.host(host).listen(copyEndpoint(host, this.storageGroup), accept);
    return service;
  }
}
