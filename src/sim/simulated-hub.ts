/**
 * The machine with the hub role: the production code without its SMTP sockets (directory, acceptance, routes, queue,
 * dumpster, redelivery) over a simulated disk, network and clock. One request replaces a whole SMTP transaction. It
 * ends with the reply codes, or with a connection that closes without a reply.
 */
import type { Clock } from '../base/clock.ts';
import { piecesOf } from '../base/pieces.ts';
import { messageOf, Problem } from '../base/problem.ts';
import type { Random } from '../base/random.ts';
import { SeededRandom } from '../base/random.ts';
import type { Network } from '../base/wire/network.ts';
import { Rpc } from '../base/wire/rpc.ts';
import { RestartPause } from '../cluster/decisions/restart-pause.ts';
import { CopyFinder } from '../copy-api/client/copy-finder.ts';
import type { ChannelPace } from '../copy-api/limits.ts';
import type { DirectoryCache } from '../directory/recipients.ts';
import { TransactionLog } from '../log/transaction-log.ts';
import { CommitModeCache, type ModeFile } from '../transport/commit-mode-cache.ts';
import { HubCore, type HubStatus } from '../transport/hub-core.ts';
import type { QueueLimits } from '../transport/limits.ts';
import type { HeldMessage } from '../transport/reception/received-bytes.ts';
import { type Reply, replies } from '../transport/replies.ts';
import { PortDisk, PortLogDevice } from './machine/disk-ports.ts';
import { LARGE_MESSAGE_BYTES, QUEUE_PIECES } from './machine/piece-sizes.ts';
import { MachineClock } from './machine/simulated-clock.ts';
import { type DiskTraits, SimulatedDisk } from './machine/simulated-disk.ts';
import type { SimulatedNetwork } from './machine/simulated-network.ts';
import { SimulatedProcess } from './machine/simulated-process.ts';
import type { SimulatedTime } from './machine/simulated-time.ts';
import type { Story } from './machine/trace.ts';

export const HUB = 'hub';
export const RECEPTION_METHOD = 'transaction';

const QUEUE_FOLDER = 'queue';
const MODES_FILE = 'modes.json';
const RECIPIENTS_FILE = 'recipients';

/** The endpoint at which a hub receives mail. */
export function receptionEndpoint(host: string): string {
  return `${host}/reception`;
}

/** One SMTP transaction, as a client submits it. */
export interface Transaction {
  readonly sender: string;
  readonly recipient: string;
  readonly text: string;
}

/** The parts of a running hub process on which other roles can be built. */
export interface HubParts {
  readonly network: Network;
  readonly clock: Clock;
  readonly finder: CopyFinder;
}

export interface HubOptions {
  /** If set, the hub is this machine's front end, and uses its clock. Otherwise it has its own machine. */
  readonly host?: string;
  readonly hostClock?: MachineClock;
  /** The hubs that keep a second copy of its mail. Without any, one disk is enough. */
  readonly others?: readonly string[];
  readonly wrapNetwork?: (network: Network) => Network;
  readonly onOpen?: (parts: HubParts) => void;
  readonly time: SimulatedTime;
  readonly random: Random;
  readonly network: SimulatedNetwork;
  readonly story: Story;
  readonly storageGroup: string;
  /** Hosts with a copy. */
  readonly copies: readonly string[];
  readonly fileSizeBytes: number;
  readonly acceptedDomain: string;
  readonly pace: ChannelPace;
  /** The hooks of a planted bug. */
  readonly disk?: Partial<DiskTraits> | undefined;
  readonly limits?: Partial<QueueLimits> | undefined;
  readonly onInternalError: (error: unknown) => void;
}

export class SimulatedHub {
  readonly name: string;
  /** The hub's name in the trace. */
  readonly #who: string;
  readonly clock: MachineClock;
  readonly disk: SimulatedDisk;
  readonly #options: HubOptions;
  #process: SimulatedProcess | undefined;
  #core: HubCore | undefined;
  #finder: CopyFinder | undefined;
  #isDark = false;
  /** The hub was killed on purpose, so its supervisor does not restart it. */
  #isKept = false;
  readonly #restartPause = new RestartPause();
  #startedMs = 0;
  #exposedAtEnd = 0;
  hasLostDisk = false;

  constructor(options: HubOptions) {
    this.#options = options;
    this.name = options.host ?? HUB;
    this.#who = options.host === undefined ? HUB : `front end of ${options.host}`;
    const startMs = 1_000 + options.random.below(1_000_000);
    this.clock = options.hostClock ?? new MachineClock(options.time, { drift: 0, startMs });
    this.disk = new SimulatedDisk(options.time, this.#derivedRandom(), { syncMs: 2, ...options.disk });
  }

  get isUp(): boolean {
    return this.#process !== undefined;
  }

  /** Whether the hub is running and accepts mail. */
  get isOpen(): boolean {
    return this.#core !== undefined && this.#process?.isRunning === true;
  }

  /** The status of its only queue; undefined while the hub is down or starting. */
  get queue(): HubStatus['queues'][number] | undefined {
    return this.#core?.status().queues[0];
  }

  /**
   * The messages in queue and dumpster that its status reports as on no other disk. While it is down, its last report.
   */
  get exposedMessages(): number {
    const { queue } = this;
    return queue === undefined ? this.#exposedAtEnd : queue.exposedMessages + queue.exposedDumpsterMessages;
  }

  /** The epoch of the copy that the hub considers active, if it knows one. */
  get activeEpoch(): number | undefined {
    return this.#core === undefined ? undefined : this.#finder?.active()?.epoch;
  }

  start(): void {
    this.#isKept = false;
    if (this.#process !== undefined) return;
    const { network, story, time } = this.#options;
    if (this.#isDark) network.lighten(this.name);
    this.#isDark = false;
    story.tell(this.#who, 'starts');
    const process = new SimulatedProcess(this.#who);
    this.#process = process;
    this.#startedMs = time.nowMs;
    this.#open(process).catch((error: unknown) => time.after(0, () => this.#failed(process, error)));
  }

  async #open(process: SimulatedProcess): Promise<void> {
    const { network, story, storageGroup, copies, acceptedDomain, pace, others } = this.#options;
    const clock = this.clock.of(process);
    const { wrapNetwork = (own: Network): Network => own } = this.#options;
    const port = wrapNetwork(network.of(this.name, process));
    const logger = story.logger(this.#who);
    const log = await this.#openLog(process);
    const finder = new CopyFinder({ network: port, clock, logger, storageGroup, hosts: copies, pace });
    this.#finder = finder;
    const modes = new CommitModeCache({ file: this.#modeFile(), logger });
    const core = await HubCore.open({
      storageGroups: [{ finder, log, mode: modes.modeOf(finder) }],
      acceptedDomains: [acceptedDomain],
      directoryCache: this.#directoryCache(process),
      openFile: () => Promise.reject(new Error('No mail leaves a simulated hub, and none comes by a socket')),
      limits: { largeMessageBytes: LARGE_MESSAGE_BYTES, ...QUEUE_PIECES, ...this.#options.limits },
      ...(others && { hubs: { host: this.name, others, network: port, gate: () => undefined } }),
      clock,
      random: this.#derivedRandom(),
      logger,
      onFatal: (error) => this.#options.time.after(0, () => this.#failed(process, error)),
    });
    this.#core = core;
    const { onInternalError } = this.#options;
    const respond = async (body: Buffer): Promise<Buffer> => {
      const reply = await receive(core, JSON.parse(body.toString('utf8')) as Transaction);
      return Buffer.from(JSON.stringify(reply));
    };
    port.listen(receptionEndpoint(this.name), (channel) => {
      new Rpc(channel, {
        clock,
        handlers: { [RECEPTION_METHOD]: respond },
        // After the log has failed, an error only ends the connection. Any other error is a bug.
        onInternalError: (_method, error) => log.failure === undefined && onInternalError(error),
      });
    });
    this.#options.onOpen?.({ network: port, clock, finder });
  }

  async #openLog(process: SimulatedProcess): Promise<TransactionLog> {
    const { story, fileSizeBytes } = this.#options;
    const place = { disk: this.disk, process, root: QUEUE_FOLDER };
    const { log } = await TransactionLog.open({
      disk: new PortDisk(place),
      device: new PortLogDevice(place),
      folder: '',
      clock: this.clock.of(process),
      random: this.#derivedRandom(),
      logger: story.logger(this.#who),
      fileSizeBytes,
      ifMissing: 'empty',
    });
    return log;
  }

  /** Like `replaceFile`, a save is written, synced and renamed before anything else happens in the process. */
  #modeFile(): ModeFile {
    const { disk } = this;
    return {
      load: () => (disk.has(MODES_FILE) ? disk.read(MODES_FILE, 0, disk.size(MODES_FILE) ?? 0).toString() : undefined),
      save: (text) => {
        disk.checkHealth('write');
        disk.create(`${MODES_FILE}.new`, Buffer.from(text));
        disk.sync(`${MODES_FILE}.new`);
        disk.rename(`${MODES_FILE}.new`, MODES_FILE);
        disk.syncFolder('');
      },
    };
  }

  #directoryCache(process: SimulatedProcess): DirectoryCache {
    const port = new PortDisk({ disk: this.disk, process, root: 'directory' });
    return {
      load: async () => {
        const size = await port.size(RECIPIENTS_FILE);
        return size === undefined ? undefined : port.read(RECIPIENTS_FILE, 0, size);
      },
      save: (bytes) => port.writeAtomically(RECIPIENTS_FILE, bytes),
    };
  }

  /** The process ends by itself; its supervisor starts it again. */
  #failed(process: SimulatedProcess, error: unknown): void {
    if (!process.isAlive || process !== this.#process) return;
    const { time, story } = this.#options;
    story.tell(this.#who, `its process ends: ${messageOf(error)}`);
    this.#end();
    const pauseMs = this.#restartPause.afterRun(time.nowMs - this.#startedMs);
    time.after(pauseMs, () => !this.#isKept && this.start());
  }

  // ── what can happen to it ────────────────────────────────────────────────────────────────────────────────────────

  kill(why = ''): void {
    this.#isKept = true;
    if (this.#process === undefined) return;
    this.#options.story.tell(this.#who, `killed ${why}`);
    this.#end();
  }

  losePower(): void {
    this.#options.network.darken(this.name);
    this.#isDark = true;
    this.kill('by a loss of power');
    this.disk.losePower();
  }

  /** Replaces the hub's disk with an empty one. The hub must be down. */
  loseDisk(): void {
    this.disk.loseFolder(QUEUE_FOLDER);
    this.hasLostDisk = true;
    this.#options.story.tell(this.#who, 'the disk with its queue is lost');
  }

  pause(): void {
    if (this.#process === undefined) return;
    this.#options.story.tell(this.#who, 'stopped (SIGSTOP)');
    this.#process.pause();
    this.#options.network.paused(this.#process);
  }

  resume(): void {
    if (this.#process === undefined || this.#process.isRunning) return;
    this.#options.story.tell(this.#who, 'goes on');
    this.#process.resume((work) => void this.#options.time.after(0, work));
  }

  #end(): void {
    const process = this.#process;
    if (process === undefined) return;
    this.#exposedAtEnd = this.exposedMessages;
    process.kill();
    this.#options.network.processDied(process);
    this.#process = undefined;
    this.#core = undefined;
  }

  #derivedRandom(): SeededRandom {
    return new SeededRandom(this.#options.random.below(0x1_0000_0000));
  }
}

/** Runs MAIL, RCPT and DATA, and returns the hub's reply. Problem('NoResponse') if the hub gives none. */
async function receive(core: HubCore, { sender, recipient, text }: Transaction): Promise<Reply> {
  const known = await core.resolve(recipient);
  if (known.outcome !== 'known') return replies.recipient[known.outcome];
  const verdict = await core.accept({
    sender,
    recipients: [{ address: known.address, storageGroup: known.storageGroup }],
    ...held(Buffer.from(text)),
    trace: 'from client by hub',
    hasOneReply: true,
  });
  const reply = verdict.kind === 'answer' ? verdict.replies[0] : undefined;
  if (reply === undefined) throw new Problem('NoAnswer', 'Cannot answer: nobody knows whether it was taken');
  return reply;
}

/** Of a large message only the beginning is in memory. */
function held(bytes: Buffer): HeldMessage {
  if (bytes.length <= LARGE_MESSAGE_BYTES) return { bytes };
  return { bytes: bytes.subarray(0, LARGE_MESSAGE_BYTES), rest: piecesOf(bytes.subarray(LARGE_MESSAGE_BYTES)) };
}
