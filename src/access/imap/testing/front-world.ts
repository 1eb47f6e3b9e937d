/** A real front end on loopback, connected to the sessions of two copies that serve one in-memory store in turn. */
import type { TestContext } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import getTlsOptions from 'smtp-server/lib/tls-options.js';
import { silentLogger } from '../../../base/logger.ts';
import { HANG_LIMIT_MS } from '../../../base/testing/hang-limit.ts';
import { openMemoryFile } from '../../../base/testing/memory-file.ts';
import { stallProofClock } from '../../../base/testing/stall-proof-clock.ts';
import { Admission } from '../../../base/wire/admission.ts';
import { Copies, type CopyHost, STORAGE_GROUP } from '../../../mailbox/testing/copies.ts';
import { searchHere } from '../../../mailbox/testing/search-here.ts';
import { defaultImapSettings } from '../../../settings/imap-settings.ts';
import { allSessions } from '../../all-sessions.ts';
import { startFront } from '../../front/front.ts';
import { imapProtocol } from '../imap-greeting.ts';
import { type ImapWorld, makeWorld } from './imap-world.ts';

export interface FrontWorld extends ImapWorld {
  /** Any user name and password log in to the test mailbox. */
  readonly port: number;
  readonly takeover: () => void;
}

export async function startFrontWorld(context: TestContext): Promise<FrontWorld> {
  const world = await makeWorld();
  const { store, mailboxId } = world;
  const machine = { clock: stallProofClock, logger: silentLogger };
  const sessions = allSessions({ ...machine, openFile: openMemoryFile, searchReader: searchHere, yieldTurn: nextTurn });
  const copies = new Copies(stallProofClock);
  copies.onOther = (hello, channel) => sessions.join(channel, hello);
  const finder = copies.finder('access');
  let active: CopyHost = 'node2';
  const takeover = (): void => {
    active = active === 'node1' ? 'node2' : 'node1';
    sessions.serve(undefined);
    sessions.serve(store);
    copies.activate(active, store);
  };
  takeover();
  await finder.whenActive(HANG_LIMIT_MS);
  const { cert, key } = getTlsOptions();
  const front = await startFront({
    ...machine,
    protocol: imapProtocol,
    listeners: [{ address: '127.0.0.1', port: 0, implicitTls: false }],
    certificate: { certificate: cert as string, key: key as string },
    allowPlaintextLogin: true,
    verify: async ({ user }) => ({ outcome: 'ok', mailboxId, address: user, storageGroup: STORAGE_GROUP }),
    finders: [finder],
    network: copies.network.host('access'),
    admission: new Admission(stallProofClock),
    limits: () => defaultImapSettings,
  });
  context.after(async () => {
    await front.close();
    sessions.serve(undefined);
    finder.close();
    for (const service of copies.services.values()) service.close();
  });
  return { ...world, port: front.ports[0] ?? 0, takeover };
}
