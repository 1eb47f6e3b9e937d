/** Real IMAP sessions on the stores of a JmapWorld, without a front end. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { setImmediate as yieldTurn } from 'node:timers/promises';
import { allSessions } from '../../src/access/all-sessions.ts';
import { silentLogger } from '../../src/base/logger.ts';
import { MemoryNetwork } from '../../src/base/testing/memory-network.ts';
import { decodeHello } from '../../src/copy-api/copy-protocol.ts';
import type { JmapWorld, TestUser } from '../../src/jmap/testing/jmap-world.ts';
import { searchHere } from '../../src/mailbox/testing/search-here.ts';
import { directLine, type ImapLine } from '../../src/sim/clients/imap-connection.ts';

/** `delegate` opens the mailbox as with the combined login name. */
export async function openImap({ clock }: JmapWorld, { store, mailbox }: TestUser, delegate?: TestUser) {
  const openFile = () => assert.fail('Short messages need no file');
  const sessions = allSessions({ clock, logger: silentLogger, yieldTurn, openFile, searchReader: searchHere });
  sessions.serve(store);
  const network = new MemoryNetwork();
  const opener = delegate && { isDelegate: true, delegateGuid: delegate.user.guid };
  network
    .host('node')
    .listen('node/imap', (channel) =>
      channel.onFrame((hello) => sessions.join(channel, { ...decodeHello(hello), ...opener })),
    );
  const channel = await network.host('client').connect('node/imap', 1_000);
  const restMark = randomBytes(16).toString('hex');
  const line: ImapLine = directLine(channel, { clock, timeoutMs: 1_000, mailboxId: mailbox.id, restMark });
  assert.equal((await line.ready).status, 'OK');
  return line;
}
