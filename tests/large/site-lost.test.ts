/**
 * Fires. Under load, among kills and moves, every machine's folder is deleted at a random moment. The cluster that is
 * restored from a real S3 server has all that was acknowledged ten seconds before, and burns in the next round.
 * HOLDFAST_FIRES sets the number of rounds.
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { type Random, SeededRandom } from '../../src/base/random.ts';
import { HANG_LIMIT_MS } from '../../src/base/testing/hang-limit.ts';
import { Demo, otherNode } from '../support/demo.ts';
import { sha256Of } from '../support/history.ts';
import { burn, demoFolder, holdfast, scratchFolder, untilArchived } from '../support/lost-site.ts';
import { makeMessage } from '../support/make-message.ts';
import { readMailbox } from '../support/read-mail.ts';
import { Seaweed } from '../support/seaweed.ts';
import { SEED } from '../support/seed.ts';
import { skipWithout } from '../support/skip-without.ts';
import { SmtpClient } from '../support/smtp-client.ts';
import { waitFor } from '../support/wait.ts';

const FIRES = Number(process.env['HOLDFAST_FIRES'] ?? 2);
const PACE_MS = 100;
/**
 * Time is counted in a sender's messages, which are at least PACE_MS apart and slow down with the machine. The
 * simulation checks the ten seconds exactly.
 */
const PROMISED_MESSAGES = 10_000 / PACE_MS;
/** The fire comes after so many messages per sender. */
const [EARLIEST, LATEST] = [120, 250];
const LONGEST_CALM_MS = 4_000;
const USERS = 3;

interface Sent {
  readonly sha256: string;
  readonly acknowledgedMs: number;
}

/** Mail to one user until `over`. What was acknowledged goes into `sent`, by its id. */
async function send(demo: Demo, name: string, user: number, sent: Map<string, Sent>, over: AbortSignal): Promise<void> {
  const { address, ports, users } = demo.description;
  const recipient = users[user]?.address ?? '';
  const client = new SmtpClient({ address, port: ports.smtp, protocol: 'smtp' });
  const random = new SeededRandom(SEED + user);
  for (let count = 0; !over.aborted; count++) {
    const id = `${name}-${user}.${count}`;
    const message = makeMessage(id, recipient, random);
    const [outcome] = await client.send({ sender: 'sender@example.org', recipients: [recipient] }, message);
    if (outcome === 'acknowledged') sent.set(id, { sha256: sha256Of(message), acknowledgedMs: performance.now() });
    await pause(PACE_MS);
  }
  client.close();
}

/** The active node, once there is one and, if that is wanted, the other one is in sync. Rejects after the fire. */
async function activeNode(demo: Demo, wantsBoth: boolean, over: AbortSignal): Promise<string> {
  for (;;) {
    await pause(PACE_MS, undefined, { signal: over });
    // While a host dies, a command may get no answer.
    const [active, status] = await Promise.all([demo.activeNode(), demo.copyStatus()]).catch(() => []);
    const isWell = status?.['SummaryCopyStatus'] === 'Healthy' && status['InSync'] === true;
    if (active !== undefined && (isWell || !wantsBoth) && !over.aborted) return active;
  }
}

/** One thing after the other happens to the cluster. The fire may come in the middle of any. */
async function disturb(demo: Demo, random: Random, story: string[], over: AbortSignal): Promise<void> {
  for (;;) {
    await pause(random.below(LONGEST_CALM_MS), undefined, { signal: over });
    const active = await activeNode(demo, true, over);
    const what = ['move', 'kill of the active node', 'kill of the passive node'][random.below(3)] ?? '';
    story.push(what);
    if (what === 'move') {
      const move = { Identity: 'mbx01', TargetMachine: otherNode(active), MoveComment: 'before the fire' };
      await demo.cmdlet('Move-ClusteredMailboxServer', move).catch(() => story.push('(not confirmed)'));
      continue;
    }
    const victim = what === 'kill of the active node' ? active : otherNode(active);
    await demo.kill(victim);
    await activeNode(demo, false, over);
    await demo.startHost(victim);
  }
}

/** Resolves with the moment of the fire. */
async function liveAndBurn(demo: Demo, fire: number, sent: Map<string, Sent>, story: string[]): Promise<number> {
  const random = new SeededRandom(SEED * 1_000 + fire);
  const wanted = sent.size + USERS * (EARLIEST + random.below(LATEST - EARLIEST));
  const over = new AbortController();
  const senders = Array.from({ length: USERS }, (_, user) => send(demo, `fire${fire}`, user, sent, over.signal));
  const disturbing = disturb(demo, random, story, over.signal).catch((error: unknown) => {
    if (!over.signal.aborted) throw error;
  });
  try {
    const isDue = async () => sent.size >= wanted || over.signal.aborted || undefined;
    await Promise.race([waitFor('enough mail is acknowledged', isDue), disturbing]);
  } finally {
    over.abort();
  }
  const fireMs = performance.now();
  await burn(demo);
  await Promise.all([...senders, disturbing]);
  // A host that was just being started.
  await burn(demo);
  return fireMs;
}

/** The ids of what is there. `uids`: what each UID has meant so far. */
async function readAll(demo: Demo, sent: ReadonlyMap<string, Sent>, uids: Map<string, unknown>): Promise<Set<unknown>> {
  const { address, ports, users } = demo.description;
  const found = (await Promise.all(users.map((user) => readMailbox({ address, port: ports.imap }, user)))).flat();
  for (const { id, sha256, mailbox, folder, uid } of found) {
    assert.equal(sha256, sent.get(id ?? '')?.sha256 ?? sha256, `the bytes of ${id}`);
    const place = `${mailbox} ${folder} ${uid}`;
    assert.equal(uids.get(place) ?? id, id, place);
    uids.set(place, id);
  }
  const ids = new Set(found.map(({ id }) => id));
  assert.equal(ids.size, found.length, 'a message is there twice');
  return ids;
}

const options = { skip: skipWithout(['weed']), timeout: (FIRES + 1) * HANG_LIMIT_MS };

test(
  'site lost: again and again, under load: all is back that was acknowledged ten seconds before',
  options,
  async (t) => {
    const key = join(scratchFolder(t), 'archive.key');
    const { to, endpoint, accessKeyId, secretAccessKey } = (await Seaweed.started(t)).address();
    let demo = await Demo.start({ users: USERS });
    t.after(() => demo.stop());
    const store = ['-Endpoint', endpoint, '-AccessKeyId', accessKeyId, '-SecretAccessKey', secretAccessKey];
    await holdfast(['Enable-Archive', to, key, ...store, '--data', demo.folder]);
    const [sent, uids] = [new Map<string, Sent>(), new Map<string, unknown>()];

    for (let fire = 1; fire <= FIRES; fire++) {
      await untilArchived(demo);
      const story: string[] = [];
      const fireMs = await liveAndBurn(demo, fire, sent, story);
      const site = demoFolder();
      const credentials = { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey };
      await holdfast(
        ['restore-cluster', '--from', to, '--endpoint', endpoint, '--key', key, '--to', site],
        credentials,
      );
      demo = await Demo.start({ users: USERS }, site);
      const backSeconds = ((performance.now() - fireMs) / 1000).toFixed(0);

      const ids = await readAll(demo, sent, uids);
      const lost = [...sent].filter(([id]) => !ids.has(id));
      const lostMs = Math.max(0, ...lost.map(([, { acknowledgedMs }]) => fireMs - acknowledgedMs));
      const loss = `${(lostMs / 1000).toFixed(1)} s lost (${lost.length} of ${sent.size} messages)`;
      console.log(`fire ${fire}: ${loss}, serving after ${backSeconds} s; before it: ${story.join(', ')}`);
      const promised = [...sent.keys()].slice(0, -USERS * PROMISED_MESSAGES);
      assert.ok(
        promised.every((id) => ids.has(id)),
        `HOLDFAST_SEED=${SEED}, fire ${fire}: ${loss}`,
      );
      for (const [id] of lost) sent.delete(id);
    }
  },
);
