import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { ManualClock, settle } from '../../base/testing/manual-clock.ts';
import { MINUTE_MS } from '../../base/units.ts';
import { directoryLimits, knownLoginLimits } from '../../copy-api/limits.ts';
import { Copies, STORAGE_GROUP } from '../../mailbox/testing/copies.ts';
import { MemoryStore } from '../../mailbox/testing/memory-store.ts';
import { KnownLogins, type StoredPassword } from './known-logins.ts';

const ANNA: StoredPassword = { mailboxId: 7, storageGroup: STORAGE_GROUP, phc: '$argon2id$1' };

test('known logins: right at one front end: the others know it, until the password changes or it is old', async () => {
  const clock = new ManualClock();
  const copies = new Copies(clock);
  const finders = [copies.finder(), copies.finder(), copies.finder()];
  const [here, there, stranger] = finders.map(
    (finder, index) => new KnownLogins({ key: () => Buffer.alloc(32, index >> 1), clock, finders: [finder] }),
  );
  assert.ok(here && there && stranger);
  copies.activate('node1', new MemoryStore());
  await settle();
  const knows = (frontEnd: KnownLogins, password: string, stored = ANNA): boolean =>
    frontEnd.recognises(frontEnd.proofOf(password, stored), stored);
  assert.equal(knows(there, 'secret'), false);
  here.seen(here.proofOf('secret', ANNA), ANNA);
  await settle();
  assert.deepEqual([knows(here, 'secret'), knows(there, 'secret')], [true, true]);
  assert.equal(knows(there, 'guess'), false);
  assert.equal(knows(there, 'secret', { ...ANNA, phc: '$argon2id$2' }), false);
  assert.equal(knows(there, 'secret', { ...ANNA, mailboxId: 8 }), false);
  assert.equal(knows(stranger, 'secret'), false, 'it has another key');
  // They would ask for signs of life all the while.
  for (const finder of finders) finder.close();
  await clock.advance(knownLoginLimits.lifeMs + 1);
  assert.equal(knows(there, 'secret'), false);
});

/** The front ends' channels send no pings, so that hours pass quickly. */
async function startCluster(t: TestContext) {
  const clock = new ManualClock();
  const copies = new Copies(clock);
  copies.activate('node1', new MemoryStore());
  const startFrontEnd = async () => {
    const finder = copies.finder('hub', { ...directoryLimits, pingIntervalMs: 10 * knownLoginLimits.lifeMs });
    t.after(() => finder.close());
    const known = new KnownLogins({ key: () => Buffer.alloc(32), clock, finders: [finder] });
    await settle();
    const logIn = async (password = 'secret'): Promise<'recognised' | 'hashed'> => {
      const proof = known.proofOf(password, ANNA);
      const isRecognised = known.recognises(proof, ANNA);
      if (!isRecognised && password === 'secret') known.seen(proof, ANNA);
      await settle();
      return isRecognised ? 'recognised' : 'hashed';
    };
    return { finder, known, logIn };
  };
  return { clock, copies, startFrontEnd, first: await startFrontEnd() };
}

test('known logins: a front end starts later, also after a failover: it hashes no known password', async (t) => {
  const { copies, startFrontEnd, first } = await startCluster(t);
  assert.equal(await first.logIn(), 'hashed');
  assert.equal(await (await startFrontEnd()).logIn(), 'recognised');
  copies.activate('node2', new MemoryStore());
  await settle();
  assert.equal(await first.logIn(), 'recognised');
  const restarted = await startFrontEnd();
  assert.deepEqual([await restarted.logIn('guess'), await restarted.logIn()], ['hashed', 'recognised']);
});

test('known logins: a user logs in at one front end for a day: the others still know the password', async (t) => {
  const { clock, startFrontEnd, first } = await startCluster(t);
  const [standby, counting] = [await startFrontEnd(), await startFrontEnd()];
  let notices = 0;
  counting.finder.onLoginSeen(() => {
    notices += 1;
  });
  for (let login = 0; login < 24 * 4; login++) {
    await first.logIn();
    await clock.advance(15 * MINUTE_MS);
  }
  assert.equal(notices, 24, 'one an hour, not one for each login');
  assert.equal(await standby.logIn(), 'recognised');
});

test('known logins: a front end starts long after the last login: the copy does not revive it', async (t) => {
  const { clock, startFrontEnd, first } = await startCluster(t);
  await first.logIn();
  await clock.advance(knownLoginLimits.lifeMs + 1);
  assert.equal(await (await startFrontEnd()).logIn(), 'hashed');
});

test('known logins: a session stays open for a day, and through a failover: no front end needs a hash', async (t) => {
  const { clock, copies, startFrontEnd, first } = await startCluster(t);
  const standby = await startFrontEnd();
  await first.logIn();
  const close = first.known.keepDuringSession(ANNA);
  await clock.advance(2 * knownLoginLimits.lifeMs);
  assert.equal(await standby.logIn(), 'recognised');
  copies.activate('node2', new MemoryStore());
  await clock.advance(2 * knownLoginLimits.refreshMs);
  assert.equal(await (await startFrontEnd()).logIn(), 'recognised');
  close();
  await clock.advance(knownLoginLimits.lifeMs + 1);
  assert.equal(await standby.logIn(), 'hashed');
});
