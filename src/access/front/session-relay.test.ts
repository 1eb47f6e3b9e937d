import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { silentLogger } from '../../base/logger.ts';
import { ManualClock, settle } from '../../base/testing/manual-clock.ts';
import { Admission, admissionLimits } from '../../base/wire/admission.ts';
import { ReadScheduler } from '../../base/wire/read-scheduler.ts';
import { CopyLanes } from '../../copy-api/client/copy-lanes.ts';
import { Copies, type CopyHost } from '../../mailbox/testing/copies.ts';
import { MemoryStore } from '../../mailbox/testing/memory-store.ts';
import { imapProtocol } from '../imap/imap-greeting.ts';
import { ReplayBudget } from './replay-buffer.ts';
import { SessionRelay } from './session-relay.ts';

const { sessionsAtOnce } = admissionLimits;
const MAILBOXES = Array.from({ length: 3 * sessionsAtOnce }, (_, index) => index + 1);
const restMark = '0'.repeat(32);

/** One session for each mailbox, at rest on node1. The test responds in place of the copies' sessions. */
async function startCrowd(t: TestContext) {
  const clock = new ManualClock();
  const copies = new Copies(clock);
  const finder = copies.finder('access');
  t.after(() => finder.close());
  const unanswered: { mailboxId: unknown; respond: () => void }[] = [];
  copies.onOther = ({ mailboxId }, channel) =>
    unanswered.push({ mailboxId, respond: () => channel.send(Buffer.from(`${restMark}{"heardBytes":0}`)) });
  const activate = async (host: CopyHost, isLossy = false) => {
    copies.activate(host, new MemoryStore(), isLossy);
    await clock.advance(1);
  };
  /** The mailboxes whose sessions had reached the copy. */
  const respond = async () => {
    const reached = unanswered.splice(0);
    for (const each of reached) each.respond();
    await clock.advance(1);
    return reached.map(({ mailboxId }) => mailboxId);
  };
  await activate('node1');
  const closed: number[] = [];
  const parts = {
    protocol: imapProtocol,
    admission: new Admission(clock),
    lanes: new CopyLanes(copies.network.host('access'), clock),
    unanswered: new ReplayBudget(),
    reading: new ReadScheduler(clock),
  };
  const relays = MAILBOXES.map((mailboxId) => {
    const client = { send: () => true, pause: () => 0, resume: () => 0, close: () => closed.push(mailboxId) };
    return new SessionRelay({ ...parts, clock, logger: silentLogger, client, finder, mailboxId, restMark });
  });
  for (const relay of relays) void relay.begin(() => ({ tag: 'a', rest: Buffer.alloc(0) }));
  await settle();
  const inRounds = async () => [await respond(), await respond(), await respond()];
  return { clock, logins: await inRounds(), inRounds, activate, relays, closed };
}

const round = (index: number) => MAILBOXES.slice(index * sessionsAtOnce, (index + 1) * sessionsAtOnce);

test('session relay: a crowd logs in, and resumes after a failover: the copy gets a few at a time, in order', async (t) => {
  const { logins, inRounds, activate, closed } = await startCrowd(t);
  assert.deepEqual(logins, [0, 1, 2].map(round));
  await activate('node2');
  assert.deepEqual(await inRounds(), [0, 1, 2].map(round));
  assert.deepEqual(closed, []);
});

test('session relay: clients leave while they resume or wait: the others get their places at once', async (t) => {
  const { clock, inRounds, activate, relays } = await startCrowd(t);
  await activate('node2');
  for (const relay of relays.slice(0, 2 * sessionsAtOnce)) relay.close('the client left');
  await clock.advance(1);
  assert.deepEqual(await inRounds(), [[...round(0), ...round(2)], [], []]);
});

test('session relay: a lossy failover while sessions wait for their turn: none of them resumes', async (t) => {
  const { clock, inRounds, activate, closed } = await startCrowd(t);
  await activate('node2');
  await activate('node1', true);
  await clock.advance(1);
  assert.deepEqual(await inRounds(), [round(0), [], []]);
  assert.equal(closed.length, MAILBOXES.length);
});
