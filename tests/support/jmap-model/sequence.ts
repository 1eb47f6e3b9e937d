/** One seeded sequence of changes by a mailbox's owner and a grantee, with real IMAP sessions and JMAP on one store. */

import type { TestContext } from 'node:test';
import { setImmediate as yieldTurn } from 'node:timers/promises';
import { backgroundLimits } from '../../../src/base/async/background-runner.ts';
import { type Random, SeededRandom } from '../../../src/base/random.ts';
import { JmapWorld, type TestUser } from '../../../src/jmap/testing/jmap-world.ts';
import { folderObjectId } from '../../../src/mailbox/account/object-ids.ts';
import { oneOf } from '../../../src/sim/faults/fault.ts';
import { emailLimits } from '../../../src/store/emails/limits.ts';
import { openImap } from '../direct-imap.ts';
import { Caches } from './caches.ts';
import { Actor, folderChanges, GRANTEE, messageChanges } from './changes.ts';
import { Client } from './client.ts';
import { addOldMail, EarlyClient } from './early-client.ts';
import { ReadMarks } from './read-marks.ts';

const STEPS = 20;
/** They come first, while the index is incomplete. */
const EARLY_STEPS = 8;
const STEPS_PER_FAILOVER = 10;
/** The index catches up when JMAP is read, so it must also meet several changes at once. */
const MAX_CHANGES_PER_STEP = 4;
const weighted = Object.entries({ ...messageChanges, ...folderChanges }).flatMap(([name, [weight, run]]) =>
  Array.from({ length: weight }, () => ({ name, run })),
);

/** Adds the names of the changes that the server accepted to `accepted`. Returns how often the index was partial. */
export async function runSequence(t: TestContext, seed: number, accepted: Set<string>): Promise<number> {
  const [random, log] = [new SeededRandom(seed), [] as string[]];
  const world = await JmapWorld.start(t, { ports: { recentEmails: 1 + random.below(3) } });
  const jo = await world.addUser('jo@example.org');
  const early = new EarlyClient(jo, random);
  const join = (user: TestUser) => participant(new Client(user, jo, () => openImap(world, user)), random, log);
  const [owner, grantee] = [join(jo), join(await world.addUser(GRANTEE))];
  // Every other sequence uses read marks for each user.
  const marks = new ReadMarks(jo, [owner.client, grantee.client], new SeededRandom(~seed >>> 0), log);
  const recordCount = (): number => world.groups[0].journal.records.length;
  // The log's lengths after the last few changes. A lossy failover returns to one of them.
  let cuts: number[] = [];
  const change = async (): Promise<void> => {
    const { actor } = grantee.client.folders.length > 0 && random.below(4) === 0 ? grantee : owner;
    const { name, run } = oneOf(random, weighted);
    if (seed % 2 === 0) await marks.maybeSwitch();
    log.push(`${name}:`);
    if (await marks.by(actor.client, () => run(actor))) accepted.add(name);
    if (name in folderChanges) grantee.caches.allowReload();
    cuts = [...cuts.slice(-2 * MAX_CHANGES_PER_STEP), recordCount()];
  };
  const failOver = (): void => {
    const lost = random.below(2) * (recordCount() - oneOf(random, cuts.splice(0)));
    log.push(`A failover loses ${lost} records`);
    world.failOver(lost);
    if (lost > 0) early.noteLoss();
    for (const { client, caches } of [owner, grantee]) {
      client.disconnect();
      if (lost > 0) caches.allowReload();
    }
  };
  const check = async (isFinal: boolean): Promise<void> => {
    for (const { client, caches } of [owner, grantee]) {
      log.push(`Comparing for ${client.user.user.address}`);
      await client.fetchAll(owner.client.folders);
      await caches.check(isFinal);
    }
  };
  try {
    for (let count = 0; count < 2; count++) await addOldMail(jo, random);
    if (random.below(2) === 0) await buildSome(world, jo, random);
    await early.begin();
    for (let step = 0; step < EARLY_STEPS; step++) {
      await early.look();
      for (const { client } of [owner, grantee]) await client.fetchAll(owner.client.folders);
      for (let count = random.below(2); count >= 0; count--) await change();
      // Many changes complete the index, so it gets a new backlog.
      if (random.below(4) > 0) await addOldMail(jo, random);
      if (random.below(2) === 0) await buildSome(world, jo, random);
      if (random.below(3) === 0) failOver();
    }
    await early.end();
    cuts = [];
    await check(true);
    for (let step = 1; step <= STEPS; step++) {
      for (let count = random.below(MAX_CHANGES_PER_STEP); count >= 0; count--) await change();
      if (random.below(STEPS_PER_FAILOVER) === 0) failOver();
      await check(step === STEPS);
    }
  } catch (error) {
    t.diagnostic(log.join('\n'));
    throw error;
  }
  return early.partialPages;
}

function participant(client: Client, random: Random, log: string[]) {
  const inboxId = folderObjectId(client.owner.store, client.owner.inbox);
  return { client, actor: new Actor(client, random, log), caches: new Caches(client, random, inboxId) };
}

const building = new WeakSet<TestUser['store']>();

/** Starts the background build as an import would, and lets it take a few turns. */
async function buildSome({ clock }: JmapWorld, { store, mailbox }: TestUser, random: Random): Promise<void> {
  store.emailIndex.builds.noteFilled(mailbox.id);
  await clock.advance(emailLimits.quietMs);
  if (!building.has(store)) store.background.add(store.emailIndex.builds.job());
  building.add(store);
  store.background.wake();
  for (let turns = random.below(3); turns >= 0; turns--) {
    await yieldTurn();
    await clock.advance(backgroundLimits.pauseMs);
  }
}
