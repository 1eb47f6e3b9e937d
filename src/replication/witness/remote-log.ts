/** A copy's connection to one witness log. It seals and opens the entries. It is not reused after a failure. */
import { unscaledMs } from '../../base/async/timeout-scale.ts';
import * as b from '../../base/binary.ts';
import { isProblem } from '../../base/problem.ts';
import { call } from '../../base/wire/method.ts';
import { Rpc } from '../../base/wire/rpc.ts';
import type { WitnessLog } from '../../cluster/register/register-document.ts';
import type { CopyOptions } from '../copy-options.ts';
import { type Entry, EntrySealer } from './entries.ts';
import { entryList, entryRequest, keeperEndpoint, keeperMethods } from './keeper-protocol.ts';
import { missingLog } from './kept-log.ts';
import { witnessLimits } from './limits.ts';

export interface RemoteLogOptions extends Pick<CopyOptions, 'network' | 'clock' | 'random' | 'secretsKeys'> {
  /** Already scaled for slow machines. */
  readonly timeoutMs: number;
}

/** The last entry of a log, without its records. */
export interface LogEnd extends Omit<Entry, 'items'> {
  readonly entries: number;
}

const UNUSABLE = ['WitnessLogMissing', 'WitnessLogDamaged', 'WitnessLogKey', 'WitnessLogDiffers', 'WitnessLogClaimed'];

/** Whether another attempt with the same log and claim is pointless. */
export function isLogLost(error: unknown): boolean {
  return isProblem(error) && UNUSABLE.includes(error.code);
}

export class RemoteLog {
  readonly log: WitnessLog;
  onClose: (reason: string) => void = () => undefined;
  readonly #rpc: Rpc;
  readonly #sealer: EntrySealer;
  readonly #timeoutMs: number;

  /** Problem('Unreachable' | 'WitnessLogKey') */
  static async open({ id, keeper }: WitnessLog, options: RemoteLogOptions): Promise<RemoteLog> {
    const { network, clock, random } = options;
    const timeoutMs = unscaledMs(clock, options.timeoutMs);
    const sealer = new EntrySealer(id, options.secretsKeys ?? (() => []), random);
    const channel = await network.connect(keeperEndpoint(keeper), timeoutMs);
    const rpc = new Rpc(channel, { clock, peer: `the keeper on ${keeper}`, onClose: (why) => remote.onClose(why) });
    const remote = new RemoteLog({ id, keeper }, rpc, sealer, timeoutMs);
    return remote;
  }

  constructor(log: WitnessLog, rpc: Rpc, sealer: EntrySealer, timeoutMs: number) {
    this.log = log;
    this.#rpc = rpc;
    this.#sealer = sealer;
    this.#timeoutMs = timeoutMs;
  }

  /** Entry 0 creates the log. The entry is sealed before this returns, so its records may then be discarded. */
  async append(number: number, entry: Entry, { evenIfFull = false } = {}): Promise<LogEnd> {
    const sealed = this.#sealer.seal(number, entry);
    const body = b.encode(entryRequest, { id: this.log.id, number, evenIfFull, entry: sealed }, sealed.length + 64);
    const timeoutMs = this.#timeoutMs + Math.floor((1_000 * body.length) / witnessLimits.leastBytesPerSecond);
    await call(this.#rpc, number === 0 ? keeperMethods.create : keeperMethods.append, body, timeoutMs);
    return endAt(number, entry);
  }

  async describe(): Promise<{ readonly end: LogEnd; readonly roomBytes: number }> {
    const { entries, roomBytes } = await call(this.#rpc, keeperMethods.describe, this.log.id, this.#timeoutMs);
    return { end: await this.endAt(entries - 1), roomBytes };
  }

  /** Problem('WitnessLogKey') if this host has dropped a key of the entries that this connection has handled. */
  checkKeys(): void {
    this.#sealer.checkKeys();
  }

  /** Where the log ends with this entry. */
  async endAt(number: number): Promise<LogEnd> {
    const [entry] = await this.read(number, true);
    if (entry === undefined) throw missingLog(this.log.id);
    return endAt(number, entry);
  }

  /** Empty at the end of the log. */
  async read(from: number, onlyOne = false): Promise<readonly Entry[]> {
    const timeoutMs = onlyOne ? this.#timeoutMs : Math.max(this.#timeoutMs, keeperMethods.read.timeoutMs);
    const body = await call(this.#rpc, keeperMethods.read, { id: this.log.id, from, onlyOne }, timeoutMs);
    return b.decode(entryList, body).map((sealed, index) => this.#sealer.open(from + index, sealed));
  }

  close(): void {
    this.onClose = () => undefined;
    this.#rpc.channel.close('the witness log is no longer used');
  }
}

function endAt(number: number, { claim, lastLsn, chain }: Entry): LogEnd {
  return { entries: number + 1, claim, lastLsn, chain };
}
