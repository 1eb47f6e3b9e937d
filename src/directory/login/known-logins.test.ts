import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock, settle } from '../../base/testing/manual-clock.ts';
import { Copies, STORAGE_GROUP } from '../../mailbox/testing/copies.ts';
import { MemoryStore } from '../../mailbox/testing/memory-store.ts';
import { KnownLogins, knownLoginLimits, type StoredPassword } from './known-logins.ts';

const ANNA: StoredPassword = { mailboxId: 7, storageGroup: STORAGE_GROUP, phc: '$argon2id$1' };

test('known logins: right at one front end: the others know it, until the password changes or it is old', async () => {
  const clock = new ManualClock();
  const copies = new Copies(clock);
  const finders = [copies.finder(), copies.finder(), copies.finder()];
  const [here, there, stranger] = finders.map(
    (finder, index) => new KnownLogins({ key: Buffer.alloc(32, index >> 1), clock, finders: [finder] }),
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
