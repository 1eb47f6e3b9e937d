/** The receiving side of shadows. They are delivered from here once a copy is active and their hub stays silent. */

import { towardsNextTick } from '../../base/async/ticks.ts';
import { scaledMs } from '../../base/async/timeout-scale.ts';
import { ByteReader } from '../../base/bytes.ts';
import type { Cancel, Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import type { Pieces } from '../../base/pieces.ts';
import { isProblem, messageOf, Problem } from '../../base/problem.ts';
import type { Channel } from '../../base/wire/network.ts';
import { Rpc, type RpcHandler } from '../../base/wire/rpc.ts';
import type { CopyFinder } from '../../copy-api/client/copy-finder.ts';
import { encodePieceRequest } from '../../copy-api/mailflow/message-pieces.ts';
import { transferTimeMs } from '../../copy-api/transfer-time.ts';
import { shadowLimits } from '../limits.ts';
import type { DeliveryQueue } from './queue.ts';
import { decodeIds, decodeShadowMessage, encodeIds, shadowMethods } from './shadow-protocol.ts';

export interface ShadowHolderOptions {
  readonly clock: Clock;
  readonly logger: Logger;
}

interface KeptQueue extends ShadowedQueue {
  /** When each hub last reported that it is delivering. */
  readonly heardMs: Map<string, number>;
  /** Since when an active copy has been seen. */
  servedSinceMs: number | undefined;
}

const NOTHING = Buffer.alloc(0);

export interface ShadowedQueue {
  readonly storageGroup: string;
  readonly queue: DeliveryQueue;
  readonly finder: CopyFinder;
}

export class ShadowHolder {
  readonly #options: ShadowHolderOptions;
  #queues: KeptQueue[] = [];
  readonly #channels = new Set<Channel>();
  #cancel: Cancel = () => undefined;

  constructor(options: ShadowHolderOptions) {
    this.#options = options;
    this.#scheduleTick();
  }

  add(shadowed: ShadowedQueue): void {
    this.#queues.push({ ...shadowed, heardMs: new Map(), servedSinceMs: undefined });
  }

  remove(storageGroup: string): void {
    this.#queues = this.#queues.filter((each) => each.storageGroup !== storageGroup);
  }

  /** Accepts a channel from another hub of this cluster. `further` has the handlers for other subjects. */
  accept(channel: Channel, further: (rpc: () => Rpc) => Readonly<Record<string, RpcHandler>>): void {
    const { clock, logger } = this.#options;
    const from = channel.remoteHost;
    const heard = (tell: (queue: KeptQueue, rest: Buffer) => void) => (body: Buffer) => {
      try {
        tell(...this.#read(body));
      } catch (error) {
        // The two hubs learn of a new or removed storage group at different times.
        if (isProblem(error, 'StorageGroupUnknown')) return;
        logger.warn({ hub: from, reason: messageOf(error) }, 'queue: a hub sent an invalid request');
        channel.close(messageOf(error));
      }
    };
    this.#channels.add(channel);
    const rpc: Rpc = new Rpc(channel, {
      clock,
      onClose: () => this.#channels.delete(channel),
      handlers: { ...further(() => rpc), ...this.#handlers(from, (sizeBytes) => piecesAt(rpc, sizeBytes)) },
      notices: {
        [shadowMethods.arrived]: heard(({ queue }, ids) => queue.shadows.arrived(from, decodeIds(ids))),
        [shadowMethods.atWork]: heard(({ heardMs }) => heardMs.set(from, clock.monotonicMs())),
        [shadowMethods.retained]: heard(({ queue }, rest) => {
          const reader = new ByteReader(rest);
          const epoch = reader.varint();
          for (const id of decodeIds(reader.raw(reader.remaining))) queue.dumpster.onRetained(from, id, epoch);
        }),
      },
      onInternalError: (method, error) => logger.error({ method, error: messageOf(error) }, 'queue: internal error'),
    });
  }

  /** `offered`: the large message that `from` has announced. */
  #handlers(from: string, offered: (sizeBytes: number) => Pieces): Readonly<Record<string, RpcHandler>> {
    const handler =
      (answer: (queue: DeliveryQueue, rest: Buffer) => Promise<unknown> | Buffer): RpcHandler =>
      async (body) => {
        const [{ queue }, rest] = this.#read(body);
        const result = await answer(queue, rest);
        return Buffer.isBuffer(result) ? result : NOTHING;
      };
    return {
      [shadowMethods.keep]: handler(({ shadows }, encoded) => shadows.keep(from, encoded)),
      [shadowMethods.keepLarge]: handler(({ shadows }, size) =>
        shadows.keep(from, offered(new ByteReader(size).varint())),
      ),
      [shadowMethods.compare]: handler(({ shadows }, ids) => encodeIds(shadows.compare(from, decodeIds(ids)))),
      [shadowMethods.compareDumpster]: handler(({ dumpster }, ids) => dumpster.lacking(decodeIds(ids)).then(encodeIds)),
      [shadowMethods.keepRetained]: handler(({ dumpster }, rest) => {
        const reader = new ByteReader(rest);
        const [epoch, sizeBytes] = [reader.varint(), reader.varint()];
        return dumpster.keep(from, epoch, reader.remaining === 0 ? offered(sizeBytes) : reader.raw(sizeBytes));
      }),
    };
  }

  /** Call it before closing the queues, so that no hub relies on a shadow that they can no longer store. */
  close(): void {
    this.#cancel();
    for (const channel of this.#channels) channel.close('this hub ends');
  }

  /** Problem('Malformed' | 'StorageGroupUnknown') */
  #read(body: Buffer): [queue: KeptQueue, rest: Buffer] {
    const { storageGroup, rest } = decodeShadowMessage(body);
    const queue = this.#queues.find((each) => each.storageGroup === storageGroup);
    if (queue === undefined)
      throw new Problem('StorageGroupUnknown', `Cannot keep mail of ${storageGroup}: this hub does not know it`);
    return [queue, rest];
  }

  #scheduleTick(): void {
    this.#cancel = towardsNextTick(this.#options.clock, { intervalMs: shadowLimits.heartbeatMs }, () => {
      for (const queue of this.#queues) this.#checkOwners(queue);
      this.#scheduleTick();
    });
  }

  #checkOwners(kept: KeptQueue): void {
    const { queue, finder, heardMs, storageGroup } = kept;
    const nowMs = this.#options.clock.monotonicMs();
    kept.servedSinceMs = finder.active() === undefined ? undefined : (kept.servedSinceMs ?? nowMs);
    if (kept.servedSinceMs === undefined) return;
    for (const hub of queue.shadows.hosts) {
      if (
        nowMs - Math.max(kept.servedSinceMs, heardMs.get(hub) ?? 0) <
        scaledMs(this.#options.clock, shadowLimits.takeoverAfterMs)
      )
        continue;
      this.#options.logger.warn({ storageGroup, hub }, 'queue: another hub does not deliver, this one does it');
      queue.shadows.takeOver(hub);
    }
  }
}

/** Reads the message that the other hub has offered. Rejects as Rpc does, or with Problem('Malformed'). */
function piecesAt(rpc: Rpc, sizeBytes: number): Pieces {
  const read = async (offset: number, length: number): Promise<Buffer> => {
    const wanted = Math.max(0, Math.min(length, sizeBytes - offset));
    // Short messages may be queued on the channel before the piece.
    const timeoutMs = shadowLimits.holdTimeoutMs + transferTimeMs(rpc, shadowLimits.maxConcurrentBytes + wanted);
    const piece = await rpc.ask(shadowMethods.piece, encodePieceRequest(offset, wanted), timeoutMs);
    if (piece.length === wanted) return piece;
    throw new Problem(
      'Malformed',
      `Cannot keep a message for another hub: only ${piece.length} of ${wanted} bytes arrived`,
    );
  };
  return { sizeBytes, read };
}
