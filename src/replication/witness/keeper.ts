/**
 * The keeper: it stores the witness logs of all storage groups, and responds to their copies (K2). It decides nothing.
 * Its one rule, that an entry must be the next of an existing log, is what lets a claim fence the previous writer.
 */
import { scaledMs } from '../../base/async/timeout-scale.ts';
import * as b from '../../base/binary.ts';
import { isProblem, messageOf, Problem } from '../../base/problem.ts';
import type { Gate } from '../../base/wire/callers.ts';
import { handler, handlersOf } from '../../base/wire/method.ts';
import type { Channel } from '../../base/wire/network.ts';
import { Rpc } from '../../base/wire/rpc.ts';
import { entryList, entryRequest, isLogId, keeperMethods } from './keeper-protocol.ts';
import { keeperRoomBytes } from './keeper-room.ts';
import { emptyLogBytes, fullKeeper, KeptLog, type KeptLogOptions, missingLog } from './kept-log.ts';

/** The marker of a log that is being deleted. Its remaining files could look like a shorter log, without its fence. */
const DELETED = '.deleted';

export interface KeeperOptions extends KeptLogOptions {
  readonly gate: Gate;
}

export interface KeeperReport {
  readonly logs: number;
  readonly usedBytes: number;
}

interface Kept {
  readonly log: KeptLog;
  /** When a copy last used it, or the register last named it. */
  wantedMs: number;
  /** The channel that appended its last entry. */
  writer?: Channel;
  /** The open channels that have used it. A writer that has reconnected may not have appended anything yet. */
  readonly users: Set<Channel>;
}

export class Keeper {
  readonly #options: KeeperOptions;
  readonly #logs = new Map<string, Kept>();
  #space = { totalBytes: 0, readMs: Number.NEGATIVE_INFINITY };
  #isSweeping = false;

  readonly #handlers = [
    handler(keeperMethods.create, (body, channel: Channel) => this.#create(body, channel)),
    handler(keeperMethods.append, (body, channel: Channel) => this.#append(body, channel)),
    handler(keeperMethods.describe, async (id, channel: Channel) => ({
      entries: await this.#find(id, channel).log.count(),
      roomBytes: await this.#roomBytes(),
    })),
    handler(keeperMethods.read, async ({ id, from, onlyOne }, channel: Channel) => {
      const entries = await this.#find(id, channel).log.read(from, onlyOne ? 0 : this.#options.limits.readBytes);
      return b.encode(
        entryList,
        entries,
        entries.reduce((sum, { length }) => sum + length + 8, 8),
      );
    }),
  ];

  constructor(options: KeeperOptions) {
    this.#options = options;
  }

  /** Call it before `accept`. A log that cannot be opened stays listed, and gives its problem to each request. */
  async open(): Promise<void> {
    const { storage } = this.#options;
    // A killed process may have created a folder or a marker without syncing.
    await storage.disk.syncFolder('');
    const names = await storage.disk.list('');
    const deleted = names.filter((name) => name.endsWith(DELETED)).map((name) => name.slice(0, -DELETED.length));
    for (const id of deleted) await this.#removeFiles(id);
    const kept = names.filter((name) => isLogId(name) && !deleted.includes(name)).map((id) => this.#add(id));
    await Promise.allSettled(kept.map(({ log }) => log.count()));
  }

  accept(channel: Channel): void {
    const { clock, gate, logger } = this.#options;
    new Rpc(channel, {
      clock,
      handlers: handlersOf(this.#handlers, gate, () => channel),
      onClose: () => {
        for (const { users } of this.#logs.values()) users.delete(channel);
      },
      onInternalError: (method, error) => logger.error({ method, reason: messageOf(error) }, 'a request failed'),
    });
  }

  get report(): KeeperReport {
    const usedBytes = [...this.#logs.values()].reduce((sum, { log }) => sum + log.sizeBytes, 0);
    return { logs: this.#logs.size, usedBytes };
  }

  /** K6: deletes the logs that nobody wants. `named` must come from a recent read of the register. */
  async sweep(named: readonly string[]): Promise<void> {
    const { clock, limits } = this.#options;
    // A new log is unnamed until the register has changed, which takes longer on slow machines.
    const unnamedMs = scaledMs(clock, limits.unnamedMs);
    if (this.#isSweeping) return;
    this.#isSweeping = true;
    try {
      for (const [id, kept] of this.#logs) {
        if (named.includes(id)) kept.wantedMs = clock.monotonicMs();
        if (clock.monotonicMs() - kept.wantedMs >= unnamedMs) await this.#delete(kept);
      }
    } finally {
      this.#isSweeping = false;
    }
  }

  async close(): Promise<void> {
    await Promise.all([...this.#logs.values()].map(({ log }) => log.close()));
  }

  #add(id: string): Kept {
    const wantedMs = this.#options.clock.monotonicMs();
    const kept = { log: new KeptLog(id, this.#options), wantedMs, users: new Set<Channel>() };
    this.#logs.set(id, kept);
    return kept;
  }

  #find(id: string, channel: Channel): Kept {
    const kept = this.#logs.get(id);
    if (kept === undefined) throw missingLog(id);
    kept.wantedMs = this.#options.clock.monotonicMs();
    kept.users.add(channel);
    return kept;
  }

  async #create(body: Buffer, channel: Channel): Promise<void> {
    const { id, entry } = b.decode(entryRequest, body);
    await this.#requireRoom(emptyLogBytes(this.#options.limits));
    if (this.#logs.has(id)) throw new Problem('WitnessLogConflict', `Cannot create the witness log ${id}: it exists`);
    const kept = this.#add(id);
    kept.writer = channel;
    kept.users.add(channel);
    await kept.log.append(0, entry, false);
    this.#options.logger.info({ id, from: channel.remoteHost }, 'a witness log was created');
  }

  async #append(body: Buffer, channel: Channel): Promise<void> {
    const { id, number, evenIfFull, entry } = b.decode(entryRequest, body);
    const kept = this.#find(id, channel);
    if (number === 0)
      throw new Problem('WitnessLogConflict', 'Cannot append entry 0: it is written only when a log is created');
    if (!evenIfFull) await this.#requireRoom(entry.length);
    await kept.log.append(number, entry, evenIfFull);
    if (kept.writer === channel) return;
    kept.writer = channel;
    // C7: for a machine that was paused with all its clocks, this is the only sign that it may have been replaced.
    for (const other of kept.users) if (other !== channel) other.close('another copy writes the witness log');
  }

  async #requireRoom(sizeBytes: number): Promise<void> {
    if ((await this.#roomBytes()) < sizeBytes) throw fullKeeper('its logs have reached their limit');
  }

  /** Between two readings of the disk, only the logs are assumed to grow. */
  async #roomBytes(): Promise<number> {
    const { storage, clock, limits } = this.#options;
    if (clock.monotonicMs() - this.#space.readMs >= limits.freeSpaceAgeMs) {
      const totalBytes = (await storage.freeBytes()) + this.report.usedBytes;
      this.#space = { totalBytes, readMs: clock.monotonicMs() };
    }
    const { usedBytes } = this.report;
    return keeperRoomBytes({ usedBytes, freeBytes: this.#space.totalBytes - usedBytes }, limits);
  }

  /** After a failure the next sweep tries again. */
  async #delete({ log }: Kept): Promise<void> {
    const { storage, logger } = this.#options;
    try {
      await log.close();
      await storage.disk.writeAtomically(`${log.id}${DELETED}`, Buffer.alloc(0));
      await this.#removeFiles(log.id);
    } catch (error) {
      if (!isProblem(error)) throw error;
      return logger.warn({ id: log.id, reason: error.message }, 'a witness log could not be deleted');
    }
    this.#logs.delete(log.id);
    logger.info({ id: log.id }, 'a witness log was deleted');
  }

  async #removeFiles(id: string): Promise<void> {
    const { storage } = this.#options;
    await storage.removeFolder(id);
    await storage.disk.syncFolder('');
    await storage.disk.remove(`${id}${DELETED}`);
  }
}
