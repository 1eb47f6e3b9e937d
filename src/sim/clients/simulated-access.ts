/**
 * The access role without its sockets. The production relay connects each client to its session, also across failovers.
 * Simulated users have no passwords, so a client's first frame is the id of its mailbox.
 */

import { ReplayBudget } from '../../access/front/replay-buffer.ts';
import { type RelayedClient, type RelayParts, SessionRelay } from '../../access/front/session-relay.ts';
import { imapProtocol } from '../../access/imap/imap-greeting.ts';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import type { Random } from '../../base/random.ts';
import { Admission } from '../../base/wire/admission.ts';
import type { Channel, Network } from '../../base/wire/network.ts';
import { ReadScheduler } from '../../base/wire/read-scheduler.ts';
import type { CopyFinder } from '../../copy-api/client/copy-finder.ts';
import { CopyLanes } from '../../copy-api/client/copy-lanes.ts';
import { ImapLine, LOGIN_TAG } from './imap-connection.ts';

const CONNECT_TIMEOUT_MS = 1_000;

export interface AccessOptions {
  readonly host: string;
  readonly network: Network;
  readonly clock: Clock;
  readonly finder: CopyFinder;
  readonly random: Random;
  readonly logger: Logger;
}

export function serveAccess({ host, network, clock, finder, random, logger }: AccessOptions): void {
  const parts: RelayParts = {
    protocol: imapProtocol,
    admission: new Admission(clock),
    lanes: new CopyLanes(network, clock),
    unanswered: new ReplayBudget(),
    reading: new ReadScheduler(clock),
    clock,
    logger,
  };
  network.listen(`${host}/access`, (channel) =>
    channel.onFrame((login) => {
      const client = clientAt(channel, (bytes) => relay.forward(bytes));
      const restMark = random.bytes(16).toString('hex');
      const relay: SessionRelay = new SessionRelay({
        ...parts,
        client,
        finder,
        mailboxId: Number(String(login)),
        restMark,
      });
      channel.onClose((reason) => relay.close(reason));
      void relay
        .begin(() => ({ tag: LOGIN_TAG, rest: Buffer.alloc(0) }))
        .then((isJoined) => isJoined || relay.close('no copy serves'));
    }),
  );
}

/** Input that arrives during a pause is buffered, as in a socket. */
export function clientAt(channel: Channel, forward: (bytes: Buffer) => void): RelayedClient {
  const unread: Buffer[] = [];
  let isPaused = true;
  const read = (): void => {
    while (!isPaused && unread.length > 0) forward(Buffer.concat(unread.splice(0)));
  };
  channel.onFrame((bytes) => {
    unread.push(bytes);
    read();
  });
  return {
    send: (bytes, taken) => {
      channel.send(bytes);
      taken();
      return true;
    },
    pause: () => {
      isPaused = true;
    },
    resume: () => {
      isPaused = false;
      queueMicrotask(read);
    },
    close: (reason) => channel.close(reason),
  };
}

export interface LoginOptions {
  readonly network: Network;
  readonly clock: Clock;
  readonly mailboxId: number;
  /** The timeout for each reply. */
  readonly timeoutMs: number;
}

/** A connection to the access role of `host`. Problem('Unreachable') */
export async function logIn(host: string, { network, clock, mailboxId, timeoutMs }: LoginOptions): Promise<ImapLine> {
  const channel = await network.connect(`${host}/access`, CONNECT_TIMEOUT_MS);
  channel.send(Buffer.from(String(mailboxId)));
  return new ImapLine(channel, clock, timeoutMs);
}
