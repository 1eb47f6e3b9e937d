/**
 * What bench/disturbances/ does to a copy, at a small size, with work counted in place of time: a mebibyte that is
 * read, written or sent is a millisecond, and so are fifty answers. A turn is one of Node's.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { openMemoryFile } from '../../base/testing/memory-file.ts';
import { MIB } from '../../base/units.ts';
import { accountLimits } from '../../mailbox/account/limits.ts';
import { SessionScheduler } from '../../mailbox/account/session-scheduler.ts';
import { UNCOMPRESSED } from '../../store/testing/mount-store.ts';
import { Client, literal, makeWorld, storeInInbox } from './testing/imap-world.ts';
import { UploadSpace } from './upload-space.ts';

/** Two slices, and the step that ends each. */
const MAX_TURN_MS = 2 * accountLimits.sliceMs + 5;

const LINE = `${'x'.repeat(998)}\r\n`;
const large = (): string => `Subject: large\r\n\r\n${LINE.repeat(20_000)}`;
const withParts = (): string =>
  `Content-Type: multipart/mixed; boundary=b\r\n\r\n${`--b\r\nA: b\r\n\r\n${LINE.repeat(10)}`.repeat(250)}--b--\r\n`;
const withFields = (): string => `X: ${LINE}`.repeat(7_000) + large().slice(0, 1_000);
const each = (count: number, item: (number: number) => string): string =>
  Array.from({ length: count }, (_, index) => item(index + 1)).join(' ');
const append = (...mails: string[]): string => `a APPEND INBOX ${mails.map(literal).join(' ')}\r\n`;

interface Disturbance {
  /** What is in the folder before. */
  readonly mail?: () => string;
  readonly says: () => string;
  readonly sessions?: number;
}

const DISTURBANCES: Readonly<Record<string, Disturbance>> = {
  'APPEND of a large mail': { says: () => append(large()) },
  'APPEND of a large mail whose lines end in LF': { says: () => append(large().replaceAll('\r', '')) },
  'APPEND of many mails': { says: () => append(...Array.from({ length: 50 }, () => large().slice(0, 400_018))) },
  'FETCH of a large mail': { mail: large, says: () => 'a FETCH 1 BODY.PEEK[]\r\n' },
  'FETCH of its last bytes': { mail: large, says: () => 'a FETCH 1 BODY.PEEK[]<20000000.10>\r\n' },
  'SEARCH of its subject': { mail: large, says: () => 'a SEARCH SUBJECT large\r\n' },
  'FETCH of 250 part headers': {
    mail: withParts,
    says: () => `a FETCH 1 (${each(250, (n) => `BODY.PEEK[${n}.MIME]`)})\r\n`,
  },
  'FETCH of 250 choices of fields': {
    mail: withParts,
    says: () => `a FETCH 1 (${each(250, (n) => `BODY.PEEK[HEADER.FIELDS (X-${n})]`)})\r\n`,
  },
  'FETCH of nearly all of a long header': {
    mail: withFields,
    says: () => 'a FETCH 1 BODY.PEEK[HEADER.FIELDS.NOT (Y)]\r\n',
  },
  'NOOPs at once': { says: () => 'a NOOP\r\n'.repeat(5_000) },
  'NOOPs at once in 100 sessions': { says: () => 'a NOOP\r\n'.repeat(100), sessions: 100 },
  'FETCH of a mail in 30 sessions': { mail: withParts, says: () => 'a FETCH 1 BODY.PEEK[]\r\n', sessions: 30 },
};

/** A copy whose clock is moved by work alone. */
async function countingWorld(hasMail: boolean) {
  // Mail that is stored without frames is the most work to read, because its one checksum covers all of it.
  const world = await makeWorld(hasMail ? { pieceSizes: UNCOMPRESSED } : {});
  const { clock, packs, journal } = world;
  let workMs = 0;
  const after = clock.after.bind(clock);
  clock.monotonicMs = () => workMs;
  clock.after = (delayMs, fire) => {
    if (delayMs > 0) return after(delayMs, fire);
    const turn = setImmediate(fire);
    return () => clearImmediate(turn);
  };
  const counted = <T>(bytes: number, result: T): T => {
    workMs += bytes / MIB;
    return result;
  };
  const [read, record] = [packs.read.bind(packs), journal.append.bind(journal)];
  packs.read = (pack, position, length) => counted(length, read(pack, position, length));
  journal.append = (kind, payload) => counted(2 * payload.length, record(kind, payload));
  const uploads = new UploadSpace(clock, async () => {
    const file = await openMemoryFile();
    return { ...file, read: (offset, length, memory) => counted(length, file.read(offset, length, memory)) };
  });
  const turns = new SessionScheduler({ clock, sliceMs: accountLimits.sliceMs, yieldTurn: () => nextTurn() });
  const send = async ({ length }: Buffer): Promise<void> => counted(length + MIB / 50, undefined);
  return { world, client: (mailboxId = world.mailboxId) => new Client(world, { uploads, turns, send, mailboxId }) };
}

/** As it comes from a front end. */
async function feed({ session }: Client, text: string): Promise<void> {
  const bytes = Buffer.from(text);
  for (let at = 0; at < bytes.length; at += 64 * 1024) await session.feed(bytes.subarray(at, at + 64 * 1024));
}

for (const [name, { mail, says, sessions = 1 }] of Object.entries(DISTURBANCES))
  test(`disturbances: ${name}: no turn is long, and another person's NOOP waits for two at most`, async () => {
    const { world, client } = await countingWorld(mail !== undefined);
    const { clock, store } = world;
    if (mail !== undefined) await storeInInbox(world, mail());
    world.forgetBodies();
    const busy = Array.from({ length: sessions }, () => client());
    for (const one of busy) await one.say('s SELECT INBOX');
    const other = client(
      (await store.createMailbox({ address: 'bo@example.org', displayName: '', credential: null })).id,
    );
    await nextTurn();
    let [isOver, longestMs, turnEndMs] = [false, 0, clock.monotonicMs()];
    const [startMs, waits] = [turnEndMs, [] as Promise<number>[]];
    void Promise.all(busy.map((one) => feed(one, says()))).finally(() => {
      isOver = true;
    });
    let isAsking = false;
    const ask = async (askedMs = clock.monotonicMs()): Promise<number> => {
      isAsking = true;
      await other.say('n NOOP');
      isAsking = false;
      return clock.monotonicMs() - askedMs;
    };
    while (!isOver) {
      // As a mail program does: the next one when the last one is answered.
      if (!isAsking) waits.push(ask());
      await nextTurn();
      longestMs = Math.max(longestMs, clock.monotonicMs() - turnEndMs);
      turnEndMs = clock.monotonicMs();
    }
    for (const one of busy) assert.match(one.heard().slice(-200), /(^|\n)a OK .*\n$/);
    assert.ok(turnEndMs - startMs > MAX_TURN_MS, `it is much work, and not ${turnEndMs - startMs} ms`);
    assert.ok(longestMs <= MAX_TURN_MS, `a turn of ${longestMs} ms`);
    assert.ok(Math.max(...(await Promise.all(waits))) <= 2 * MAX_TURN_MS);
  });
