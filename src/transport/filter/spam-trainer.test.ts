import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '../../base/logger.ts';
import { temporaryProblem } from '../../base/problem.ts';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import type { WebRequest, WebResponse } from '../../base/wire/web-request.ts';
import type { ActiveCopy } from '../../copy-api/client/active-copy.ts';
import { UidSet } from '../../mail/uid-set.ts';
import { handlersOver } from '../../mailbox/testing/handlers.ts';
import { makeMailbox, makeWorld, newMessage } from '../../store/testing/store-world.ts';
import { trainingLimits } from '../limits.ts';
import { SpamTrainer } from './spam-trainer.ts';

const answer = (status: number, text = '', statusText = ''): WebResponse => ({ status, statusText, headers: {}, text });

/** A real store, and a controller that records `subject kind` of what it learns. */
async function story() {
  const { store } = makeWorld();
  const { mailbox, inbox } = await makeMailbox(store, 'anna@example.test');
  const junk = store.folderByName(mailbox.id, 'Junk') ?? assert.fail();
  const state = {
    url: 'http://filter.test',
    learned: [] as string[],
    file: undefined as string | undefined,
    statistics: answer(200, '{"statfiles":[{}]}'),
    refusal: (_subject: string): WebResponse | undefined => undefined,
    beforeRead: async (): Promise<unknown> => undefined,
  };
  const post = async ({ url, body }: WebRequest): Promise<WebResponse> => {
    if (typeof body !== 'object') return state.statistics;
    await state.beforeRead();
    const [, subject = ''] = /Subject: (\w+)/.exec(String(await body.read(0, body.sizeBytes))) ?? [];
    const refusal = state.refusal(subject);
    if (refusal === undefined) state.learned.push(`${subject} ${url.split('learn')[1]}`);
    return refusal ?? answer(200, '{"success":true}');
  };
  const handlers = handlersOver(store);
  const rpc = {
    ask: async (method: string, body: Buffer) => Buffer.from((await handlers[method]?.(body, 'hub')) ?? []),
  };
  const copy = { rpc } as unknown as ActiveCopy;
  const clock = new ManualClock();
  const startHub = () =>
    new SpamTrainer({
      controller: () => state.url,
      password: () => undefined,
      sources: () => [{ storageGroup: 'first', active: () => copy, whenActive: async () => copy }],
      file: { load: () => state.file, save: async (text) => void Object.assign(state, { file: text }) },
      post,
      clock,
      logger: silentLogger,
    });
  const markAsSpam = async (...subjects: string[]) => {
    const messages = subjects.map((subject) => newMessage(subject));
    const { uids } = await store.append(inbox.id, messages);
    await store.move(inbox.id, UidSet.of(uids), junk.id, { teaches: true });
  };
  const markAsHam = (uid: number) => store.move(junk.id, UidSet.of([uid]), inbox.id, { teaches: true });
  const purge = (uid: number) => store.discovery.remove(mailbox.id, junk.id, [uid]);
  return { state, rpc, clock, trainer: startHub(), startHub, markAsSpam, markAsHam, purge };
}

test('training: the controller fails: a fault, and then every lesson in order, with the last word of each', async () => {
  const { state, trainer, markAsSpam, markAsHam } = await story();
  await markAsSpam('a');
  await trainer.run();
  state.refusal = () => answer(500, 'cannot connect to redis');
  await markAsSpam('b', 'c', 'd');
  await markAsHam(1);
  await markAsHam(2);
  for (let round = 0; round < 10; round++) await trainer.run();
  assert.equal(trainer.report()?.fault, 'http://filter.test: it answers 500 cannot connect to redis');
  state.refusal = () => undefined;
  await trainer.run();
  assert.deepEqual(state.learned, ['a spam', 'c spam', 'd spam', 'a ham', 'b ham']);
  const lessons = { first: { taught: 5, declined: 0, failed: 10, dropped: 0 } };
  assert.deepEqual(trainer.report(), { fault: null, lessons });
});

test('training: one message always fails: it is skipped only once a later one is learned', async () => {
  const { state, trainer, markAsSpam } = await story();
  state.refusal = (subject) => (subject === 'bad' ? answer(500) : undefined);
  await markAsSpam('bad');
  for (let round = 0; round < 2 * trainingLimits.roundsBeforeSkip; round++) await trainer.run();
  assert.match(trainer.report()?.fault ?? '', /500/);
  await markAsSpam('a', 'b');
  await trainer.run();
  assert.deepEqual(state.learned.slice(-2), ['a spam', 'b spam']);
  assert.deepEqual([trainer.report()?.fault, trainer.report()?.lessons['first']?.dropped], [null, 1]);
});

test('training: rspamd declines: for want of Redis the lesson waits, and a fault shows without any lesson', async () => {
  const { state, clock, trainer, markAsSpam } = await story();
  await trainer.run();
  state.statistics = answer(200, '{"statfiles":[]}');
  await clock.advance(trainingLimits.checkIntervalMs);
  await trainer.run();
  assert.match(trainer.report()?.fault ?? '', /no Redis/);
  state.refusal = () => answer(204, '', 'all learn conditions denied learning spam in default classifier');
  await markAsSpam('a');
  await trainer.run();
  assert.deepEqual(trainer.report()?.lessons['first'], { taught: 0, declined: 0, failed: 1, dropped: 0 });
  state.statistics = answer(200, '{"statfiles":[{}]}');
  await trainer.run();
  const lessons = { first: { taught: 0, declined: 1, failed: 1, dropped: 0 } };
  assert.deepEqual(trainer.report(), { fault: null, lessons });
});

test('training: a failover or a purge while a lesson is read: it is repeated, or dropped, without a fault', async (t) => {
  const { state, rpc, trainer, markAsSpam, purge } = await story();
  await markAsSpam('a', 'b');
  const failover = () => Promise.reject(temporaryProblem('NotActive', 'the copy is not active'));
  state.beforeRead = async () => t.mock.method(rpc, 'ask', failover, { times: 1 });
  await trainer.run();
  assert.deepEqual([state.learned, trainer.report()?.fault], [[], null]);
  state.beforeRead = () => purge(2);
  await trainer.run();
  assert.deepEqual(state.learned, ['a spam']);
  const lessons = { first: { taught: 1, declined: 0, failed: 0, dropped: 1 } };
  assert.deepEqual(trainer.report(), { fault: null, lessons });
});

test('training: a restart repeats what Redis may not have saved; another controller learns everything', async () => {
  const { state, clock, trainer, startHub, markAsSpam } = await story();
  await trainer.run();
  for (const subject of ['old', 'recent']) {
    await markAsSpam(subject);
    await clock.advance(trainingLimits.repeatedMs);
    await trainer.run();
  }
  const learnedBy = async (hub: SpamTrainer): Promise<string[]> => {
    state.learned = [];
    await hub.run();
    return state.learned;
  };
  assert.deepEqual(await learnedBy(trainer), []);
  assert.deepEqual(await learnedBy(startHub()), ['recent spam']);
  state.url = 'http://other.test';
  assert.deepEqual(await learnedBy(trainer), ['old spam', 'recent spam']);
  state.file = '{"controller":';
  assert.deepEqual(await learnedBy(startHub()), ['old spam', 'recent spam']);
  state.url = '';
  assert.deepEqual([await learnedBy(startHub()), trainer.report()], [[], undefined]);
});
