import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '../../base/logger.ts';
import { ManualClock, settle } from '../../base/testing/manual-clock.ts';
import { openMemoryFile } from '../../base/testing/memory-file.ts';
import { MemoryNetwork } from '../../base/testing/memory-network.ts';
import { searchHere } from '../../mailbox/testing/search-here.ts';
import type { MailStore } from '../../store/mail-store.ts';
import { makeMailbox, makeWorld } from '../../store/testing/store-world.ts';
import { allSessions } from '../all-sessions.ts';
import { sessionLimits } from '../limits.ts';
import type { CopySessions } from './copy-sessions.ts';

const restMark = 'a1'.repeat(16);
const HELLO = { service: 'imap', tag: 'a', restMark, invited: 0 };

function sessionsOf(store: MailStore, clock = new ManualClock()): CopySessions {
  const sessions = allSessions({
    clock,
    logger: silentLogger,
    openFile: openMemoryFile,
    searchReader: searchHere,
    yieldTurn: () => Promise.resolve(),
  });
  sessions.serve(store);
  return sessions;
}

test('imap sessions: the mailbox is removed: its sessions end, others go on, and none is opened', async () => {
  const { store } = makeWorld();
  const anna = await makeMailbox(store, 'anna@example.test');
  const bo = await makeMailbox(store, 'bo@example.test');
  const sessions = sessionsOf(store);
  const network = new MemoryNetwork();
  const refused: string[] = [];
  const open = async (mailboxId: number, guid: string) => {
    const close = network.host('node1').listen('node1/imap', (channel) => {
      try {
        sessions.join(channel, { ...HELLO, mailboxId, guid });
      } catch (error) {
        refused.push((error as { code: string }).code);
      }
    });
    const channel = await network.host('client').connect('node1/imap', 1_000);
    close();
    const seen = { isClosed: false };
    channel.onClose(() => {
      seen.isClosed = true;
    });
    await settle();
    return seen;
  };
  const [hers, his] = [await open(anna.mailbox.id, anna.mailbox.guid), await open(bo.mailbox.id, bo.mailbox.guid)];
  assert.deepEqual([hers.isClosed, his.isClosed], [false, false]);
  await store.recipients.remove(anna.mailbox.id);
  await settle();
  assert.deepEqual([hers.isClosed, his.isClosed], [true, false]);
  await open(anna.mailbox.id, anna.mailbox.guid);
  // After a loss or a restore, the id from her login can be another mailbox's.
  await open(bo.mailbox.id, anna.mailbox.guid);
  assert.deepEqual(refused, ['MailboxNotFound', 'MailboxNotFound']);
});

test('imap sessions: how another copy can go on: leaves in one frame with the answer', async () => {
  const { store } = makeWorld();
  const { mailbox } = await makeMailbox(store, 'anna@example.test');
  const clock = new ManualClock();
  const sessions = sessionsOf(store, clock);
  const network = new MemoryNetwork();
  network.host('node1').listen('node1/imap', (channel) => {
    sessions.join(channel, { ...HELLO, mailboxId: mailbox.id, guid: mailbox.guid });
  });
  const channel = await network.host('client').connect('node1/imap', 1_000);
  const frames: string[] = [];
  channel.onFrame((frame) => frames.push(frame.toString('latin1')));
  await settle();
  channel.send(Buffer.from('b NOOP\r\n'));
  await settle();
  await clock.advance(sessionLimits.restMs);
  await settle();
  const state = new RegExp(`^${restMark}\\{.*"heardBytes":8\\}\\n`);
  const [, together, ...more] = frames;
  assert.match(together ?? '', new RegExp(`${state.source}b OK NOOP completed\\r\\n$`));
  assert.deepEqual(more, []);
});

test('imap sessions: uploads, cut into frames of any size: each frame is given back, and what is stored is whole', async () => {
  const { store } = makeWorld();
  const { mailbox, inbox } = await makeMailbox(store, 'anna@example.test');
  const sessions = sessionsOf(store);
  const network = new MemoryNetwork();
  let framesOut = 0;
  network.host('node1').listen('node1/imap', (channel) => {
    channel.giveBack = (frame) => {
      frame.fill(0xde);
      framesOut -= 1;
    };
    sessions.join(channel, { ...HELLO, mailboxId: mailbox.id, guid: mailbox.guid });
  });
  const channel = await network.host('client').connect('node1/imap', 1_000);
  let heard = '';
  channel.onFrame((frame) => {
    heard += frame.toString('latin1');
  });
  const cases = [1, 7, 64, 65_536].map((frameBytes) => ({ frameBytes, lines: frameBytes < 65_536 ? 9 : 200_000 }));
  for (const [index, { frameBytes, lines }] of cases.entries()) {
    const mail = `Subject: cut\r\n\r\n${Array.from({ length: lines }, (_, line) => `line ${line}\r\n`).join('')}`;
    const said = `b APPEND INBOX {${mail.length}+}\r\n${mail}\r\nc IDLE\r\nDONE\r\nd${index} NOOP\r\n`;
    for (let at = 0; at < said.length; at += frameBytes, framesOut++)
      channel.send(Buffer.from(said.slice(at, at + frameBytes)));
    for (let rounds = 0; rounds < 1_000 && framesOut > 0; rounds++) await settle();
    assert.match(heard, new RegExp(`\nd${index} OK`));
    assert.equal(framesOut, 0);
    assert.ok(store.body(store.message(inbox.id, index + 1)?.bodyId ?? 0).toString() === mail);
  }
});
