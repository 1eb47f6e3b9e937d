/**
 * Mail to other domains while hosts are killed, each time between the end of a message and the answer of the server
 * outside: whatever was answered 250 reaches that server. It comes there twice only where the hub died, and with it
 * what was answered.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { SeededRandom } from '../../src/base/random.ts';
import { MailSink } from '../../src/transport/testing/mail-sink.ts';
import { type Demo, HUB, otherNode } from '../support/demo.ts';
import { SEED } from '../support/seed.ts';
import { sharedDemo } from '../support/shared-demo.ts';
import { submitMail } from '../support/submit-mail.ts';
import { waitFor, waitForProgress } from '../support/wait.ts';

const ROUNDS = Number(process.env['HOLDFAST_ROUNDS'] ?? 4);
const SENDERS = 3;
const LONGEST_ANSWER_MS = 400;

class Senders {
  readonly acknowledged: string[] = [];
  /** What they were told last, when it was no success. */
  lastFailure = '';
  readonly #demo: Demo;
  readonly #running: readonly Promise<void>[];
  #isOver = false;

  constructor(demo: Demo) {
    this.#demo = demo;
    this.#running = Array.from({ length: SENDERS }, (_, user) => this.#run(user));
  }

  async #run(user: number): Promise<void> {
    for (let count = 0; !this.#isOver; count++) {
      const subject = `message ${user}.${count}`;
      try {
        await submitMail(this.#demo, ['bo@outside.test'], subject, user);
        this.acknowledged.push(subject);
      } catch (error) {
        // Refused, or nobody knows: it is not sent again, so that whatever comes twice is the server's doing.
        assert.ok(error instanceof Error);
        this.lastFailure = error.message;
      }
      await pause(30);
    }
  }

  async end(): Promise<void> {
    this.#isOver = true;
    await Promise.all(this.#running);
  }
}

function victim(random: SeededRandom, active: string): string {
  return [active, active, otherNode(active), HUB][random.below(4)] ?? active;
}

test('outgoing: hosts are killed while the other server thinks: nothing is lost, and nothing comes twice but for answers that died', async (t) => {
  console.log(`# seed ${SEED}, ${ROUNDS} rounds`);
  const random = new SeededRandom(SEED);
  const sink = new MailSink();
  const port = await sink.start();
  t.after(() => sink.stop());
  sink.slowAnswers(() => random.below(LONGEST_ANSWER_MS));
  const demo = await sharedDemo(t, 'default');
  const limits = { ExternalRecipientsPerHour: '1000000', ExternalRecipientsPerDay: '1000000' };
  for (const { address } of demo.description.users) await demo.cmdlet('Set-Mailbox', { Identity: address, ...limits });
  await demo.cmdlet('New-SendConnector', { Name: 'out', AddressSpaces: ['*'], SmartHosts: [`127.0.0.1:${port}`] });
  const senders = new Senders(demo);
  t.after(() => senders.end());
  const hubOutages: { fromMs: number; toMs: number }[] = [];
  for (let round = 0; round < ROUNDS; round++) {
    await pause(random.below(2_000));
    const host = victim(random, await demo.waitUntilHealthy());
    console.log(`# ${round + 1} ${host}: ${senders.acknowledged.length} acknowledged, ${sink.accepted.length} outside`);
    const answer = sink.hold();
    await waitFor('a message has left', async () => (sink.arrived > sink.accepted.length ? true : undefined));
    await pause(random.below(200));
    const fromMs = performance.now();
    await demo.kill(host);
    answer();
    await pause(random.below(1_500));
    await demo.startHost(host);
    if (host === HUB) hubOutages.push({ fromMs, toMs: performance.now() });
  }
  await demo.waitUntilHealthy();
  await senders.end();
  // The senders are faster than the slow answers, so many rounds leave a long queue.
  sink.slowAnswers(() => 0);
  await waitForProgress('the queue drains', () => senders.acknowledged.length - sink.accepted.length);
  await waitFor('nothing waits any more', async () =>
    (await demo.cmdlet('Get-Message')).length === 0 ? true : undefined,
  );
  const times = Map.groupBy(sink.accepted, ({ text }) => /^Subject: (.*)\r$/m.exec(text)?.[1] ?? '');
  assert.deepEqual(
    senders.acknowledged.filter((subject) => !times.has(subject)),
    [],
    'lost',
  );
  const doubled = [...times].filter(([, copies]) =>
    copies.some(({ arrivedMs }, index) => {
      const nextMs = copies[index + 1]?.atMs;
      // It may have had the answer, and died before a copy had heard of it.
      return nextMs !== undefined && !hubOutages.some(({ fromMs, toMs }) => toMs > arrivedMs && fromMs < nextMs);
    }),
  );
  assert.deepEqual(
    doubled.map(([subject]) => subject),
    [],
    'twice, and no hub died in between',
  );
  const extra = sink.accepted.length - times.size;
  console.log(`# ${senders.acknowledged.length} acknowledged, ${times.size} outside, ${extra} of them came again`);
});
