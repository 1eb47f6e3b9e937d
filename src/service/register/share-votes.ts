/** Accesses the votes on file shares through a separate process (share-process.ts), started at the first request. */
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { type Problem, temporaryProblem } from '../../base/problem.ts';
import { Rpc } from '../../base/wire/rpc.ts';
import type { AcceptorReply, AcceptorRequest } from '../../cluster/votes/acceptor.ts';
import { parseAcceptorReply } from '../../cluster/votes/acceptor-message.ts';
import { IpcChannel } from '../../platform/network/ipc-channel.ts';
import { roleMemory } from '../../platform/process/role-memory.ts';
import { RoleProcess } from '../supervision/role-process.ts';

/** The register gives up earlier; an answer that comes later frees the place of its question. */
const RESPONSE_TIMEOUT_MS = 10_000;

export interface ShareRequest {
  readonly name: string;
  readonly clusterId: string;
  /** The directory. */
  readonly path: string;
  readonly request: AcceptorRequest;
}

export class ShareVotes {
  readonly #process: RoleProcess;
  #rpc: Rpc | undefined;
  #isStarted = false;

  constructor({ clock, logger }: { readonly clock: Clock; readonly logger: Logger }) {
    this.#process = new RoleProcess({
      name: 'votes on shares',
      args: () => ['share'],
      memory: roleMemory.service,
      clock,
      logger,
      onStarted: (child) => {
        this.#rpc = new Rpc(new IpcChannel(child, 'votes on shares'), { clock });
      },
      onEnded: () => Promise.resolve(),
    });
  }

  async ask(request: ShareRequest): Promise<AcceptorReply> {
    if (!this.#isStarted) {
      this.#isStarted = true;
      this.#process.start();
    }
    if (this.#rpc === undefined) throw notRunning(request.path);
    const body = Buffer.from(JSON.stringify(request));
    return parseAcceptorReply(JSON.parse((await this.#rpc.ask('vote', body, RESPONSE_TIMEOUT_MS)).toString('utf8')));
  }

  /** Nobody waits for it: while a share hangs it may not end. */
  stop(): void {
    void this.#process.stop();
  }
}

function notRunning(path: string): Problem {
  return temporaryProblem(
    'AcceptorUnreachable',
    `Cannot reach the share ${path}: the process that accesses it is not running.`,
  );
}
