/**
 * Accesses each vote on a file share through a process of its own (share-process.ts), started at the first request.
 * A dead share can block its process, and must not keep an administrator from replacing it with another one.
 */

import { BoundedMap } from '../../base/bounded-map.ts';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { type Problem, temporaryProblem } from '../../base/problem.ts';
import { MINUTE_MS } from '../../base/units.ts';
import type { Watchdog } from '../../base/watchdog.ts';
import { Rpc } from '../../base/wire/rpc.ts';
import type { AcceptorReply, AcceptorRequest } from '../../cluster/votes/acceptor.ts';
import { parseAcceptorReply } from '../../cluster/votes/acceptor-message.ts';
import { IpcChannel } from '../../platform/network/channels/ipc-channel.ts';
import { roleMemory } from '../../platform/process/role-memory.ts';
import { RoleProcess } from '../supervision/role-process.ts';

/** The register gives up earlier. A late response still frees the slot of its request. */
const RESPONSE_TIMEOUT_MS = 10_000;
/** Every host asks every vote every few seconds, so a share that is unused for this long has been replaced. */
const UNUSED_MS = MINUTE_MS;
/** The old and the new set of votes during a change, with room to spare. */
const MAX_PROCESSES = 4;

export interface ShareRequest {
  readonly name: string;
  readonly clusterId: string;
  /** The path of the share's directory. */
  readonly path: string;
  readonly request: AcceptorRequest;
}

interface ShareVotesOptions {
  readonly clock: Clock;
  readonly logger: Logger;
}

export class ShareVotes {
  readonly #options: ShareVotesOptions;
  /** By path, the least recently used first. */
  readonly #processes = new BoundedMap<string, ShareProcess>(MAX_PROCESSES, { onEvict: (_path, old) => old.stop() });
  #isStopped = false;

  constructor(options: ShareVotesOptions) {
    this.#options = options;
  }

  async ask(request: ShareRequest): Promise<AcceptorReply> {
    if (this.#isStopped) throw notRunning(request.path);
    const asked = this.#processes.get(request.path) ?? new ShareProcess(this.#options);
    asked.usedMs = this.#options.clock.monotonicMs();
    for (const [path, other] of this.#processes.set(request.path, asked)) {
      if (asked.usedMs - other.usedMs < UNUSED_MS) break;
      this.#processes.delete(path);
      other.stop();
    }
    return await asked.ask(request);
  }

  stop(): void {
    this.#isStopped = true;
    for (const each of this.#processes.values()) each.stop();
  }
}

class ShareProcess {
  usedMs = 0;
  readonly #process: RoleProcess;
  #running: { readonly rpc: Rpc; readonly watchdog: Watchdog } | undefined;

  constructor({ clock, logger }: ShareVotesOptions) {
    this.#process = new RoleProcess({
      name: 'votes on shares',
      args: () => ['share'],
      keepsPriority: true,
      memory: roleMemory.service,
      clock,
      logger,
      onStarted: (child, watchdog) => {
        this.#running = { rpc: new Rpc(new IpcChannel(child, 'votes on shares'), { clock }), watchdog };
      },
      onEnded: () => Promise.resolve(),
    });
    this.#process.start();
  }

  async ask(request: ShareRequest): Promise<AcceptorReply> {
    if (this.#running === undefined) throw notRunning(request.path);
    const { rpc, watchdog } = this.#running;
    // A blocked process reads nothing and may survive SIGKILL, so requests would pile up in the service's memory.
    if (watchdog.stall?.isHung === true) throw hung(request.path);
    const body = Buffer.from(JSON.stringify(request));
    return parseAcceptorReply(JSON.parse((await rpc.ask('vote', body, RESPONSE_TIMEOUT_MS)).toString('utf8')));
  }

  /** Does not wait for the process to exit, which it may be unable to do while the share hangs. */
  stop(): void {
    void this.#process.stop();
  }
}

function hung(path: string): Problem {
  return temporaryProblem('AcceptorUnreachable', `Cannot reach the share ${path}: it hangs. Check its file server.`);
}

function notRunning(path: string): Problem {
  return temporaryProblem(
    'AcceptorUnreachable',
    `Cannot reach the share ${path}: the process that accesses it is not running.`,
  );
}
