import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import type { Clock } from '../../base/clock.ts';
import { silentLogger } from '../../base/logger.ts';
import { Problem } from '../../base/problem.ts';
import { encodeBody } from '../../base/wire/method.ts';
import { mailMethods } from '../../copy-api/mailflow/mail-methods.ts';
import { handlersOver } from '../../mailbox/testing/handlers.ts';
import { REMEMBERED_ACCOUNT_CHANGES } from '../../store/limits.ts';
import { MemoryJournal } from '../../store/testing/memory-journal.ts';
import { makeWorld, newDelivery } from '../../store/testing/store-world.ts';
import { loginWorld, makeUser } from '../testing/login-world.ts';
import { AccountWatch, type HeldAccount } from './account-watch.ts';

const ADDRESS = 'anna@example.test';

/** Anna has a session; `look` lets every timer fire once, and says whether it has ended. */
async function story(held: Partial<HeldAccount> = {}) {
  const { store } = makeWorld();
  const { id, guid } = await store.createMailbox({ address: ADDRESS, displayName: '', credential: 'first' });
  const timers = new Set<() => void>();
  const after: Clock['after'] = (_delayMs, fire) => {
    timers.add(fire);
    return () => void timers.delete(fire);
  };
  const copy = { store, isLastRelease: false };
  const askCopy = async ({ name }: { name: string }, request: object) =>
    JSON.parse(String(await handlersOver(copy.store)[name]?.(encodeBody(request), 'hub')));
  const checked: number[] = [];
  const watch = new AccountWatch({
    clock: { monotonicMs: () => 0, wallMs: () => 0, after },
    logger: silentLogger,
    ask: (_group, request) => {
      checked.push(...request.mailboxIds);
      return askCopy(mailMethods.accounts, request);
    },
    askForChanges: async (_group, sinceVersion) =>
      copy.isLastRelease ? undefined : askCopy(mailMethods.changedAccounts, { sinceVersion }),
  });
  let hasEnded = false;
  const release = watch.watch({ storageGroup: 'first', mailboxId: id, guid, phc: 'first', ...held }, () => {
    hasEnded = true;
  });
  const look = async (): Promise<boolean> => {
    const due = [...timers];
    timers.clear();
    for (const fire of due) fire();
    await setImmediate();
    return hasEnded;
  };
  return { store, id, look, release, timers, copy, checked, watch };
}

type Story = Awaited<ReturnType<typeof story>>;

const changes: readonly (readonly [string, (story: Story) => Promise<unknown>])[] = [
  ['a new password', ({ store, id }) => store.setCredential(id, 'second')],
  ['its password taken away', ({ store, id }) => store.setCredential(id, null)],
  ['removed', ({ store, id }) => store.recipients.remove(id)],
  ['locked', ({ store, id }) => store.recipients.setLocked(id, true)],
  [
    'unlinked from its directory entry',
    ({ store: { recipients }, id }) =>
      recipients.identities.bind(ADDRESS, 'x').then(() => recipients.change(id, { unbinds: true })),
  ],
  [
    'locked and unlocked',
    ({ store: { recipients }, id }) => recipients.setLocked(id, true).then(() => recipients.setLocked(id, false)),
  ],
  [
    'removed and brought back',
    ({ store: { recipients }, id }) => recipients.remove(id).then(() => recipients.bringBack(id, null)),
  ],
];

for (const [what, change] of changes) {
  test(`accounts: ${what}: its session ends at the next look`, async () => {
    const open = await story();
    assert.equal(await open.look(), false);
    await change(open);
    assert.equal(await open.look(), true);
  });
}

/** Ben has a session too, and both have been checked once. */
async function twoSessions() {
  const open = await story();
  const ben = await open.store.createMailbox({ address: 'ben@example.test', displayName: '', credential: 'first' });
  open.watch.watch({ storageGroup: 'first', mailboxId: ben.id, guid: ben.guid, phc: 'first' }, () => undefined);
  await open.look();
  open.checked.length = 0;
  return { ...open, benId: ben.id };
}

test('accounts: another account changes: only its sessions are checked', async () => {
  const { store, look, checked, benId } = await twoSessions();
  await store.setCredential(benId, 'second');
  assert.deepEqual([await look(), await look(), checked], [false, false, [benId]]);
});

test('accounts: more changes than the copy remembers: the session of the forgotten one ends', async () => {
  const { store, id, look, benId } = await twoSessions();
  await store.setCredential(id, 'second');
  for (let count = 0; count < REMEMBERED_ACCOUNT_CHANGES; count++) await store.setCredential(benId, `new ${count}`);
  assert.equal(await look(), true);
});

test('accounts: a copy of the last release: all sessions are checked after a change', async () => {
  const { store, id, look, copy, checked, benId } = await twoSessions();
  copy.isLastRelease = true;
  await store.setCredential(benId, 'second');
  assert.deepEqual([await look(), checked], [false, [id, benId]]);
});

test('accounts: a failover loses the password of a session, and others change since: the session ends', async () => {
  const { store, id, look, copy } = await story({ phc: 'lost' });
  await store.setCredential(id, 'lost');
  assert.equal(await look(), false);
  // The same seed gives Anna the same id and GUID.
  copy.store = makeWorld({ journal: new MemoryJournal({ epoch: 2 }) }).store;
  for (const address of [ADDRESS, 'ben@example.test'])
    await copy.store.createMailbox({ address, displayName: '', credential: 'first' });
  await copy.store.setCredential(id + 1, 'second');
  assert.equal(await look(), true);
});

test('accounts: a new password while the old one was being checked: the session ends at the first look', async () => {
  assert.equal(await (await story({ phc: 'earlier' })).look(), true);
});

test('accounts: a revocation between a login and the first look: that session ends, and a later one goes on', async () => {
  const { first, logIn, session } = await loginWorld();
  const { id } = await makeUser(first.store, ADDRESS);
  const login = await logIn(ADDRESS);
  await first.store.data.revoke(id);
  const [earlier, later] = [session(login), session(await logIn(ADDRESS))];
  assert.deepEqual([await earlier(), await later()], [1, 0]);
});

test('accounts: after a loss or a restore another mailbox has the id, and the same password: the session ends', async () => {
  assert.equal(await (await story({ guid: 'ab'.repeat(16) })).look(), true);
});

test('accounts: keys for SCRAM and a new address: the session goes on, and leaves no timer', async () => {
  const { store, id, look, release, timers } = await story();
  await store.setCredential(id, 'first keys');
  await store.recipients.rename(id, { address: 'berg@example.test' });
  assert.equal(await look(), false);
  release();
  assert.equal(timers.size, 0);
});

test('accounts: of a directory: a session outlasts its absence, and ends when it refuses the person', async () => {
  let answer = (): Promise<boolean> => Promise.reject(new Problem('DirectoryAway', 'Cannot ask: it is away.'));
  const { look } = await story({ isStillKnown: () => answer() });
  assert.equal(await look(), false);
  answer = () => Promise.resolve(false);
  assert.equal(await look(), true);
});

test('accounts: locked: mail comes, and the lock goes with the mailbox to another storage group', async () => {
  const { store, id } = await story();
  await store.recipients.setLocked(id, true);
  assert.equal((await store.deliver(newDelivery(1, [ADDRESS])))[0]?.outcome, 'delivered');
  const { mailbox } = store.departing.describe(store.mailboxById(id)?.guid ?? '');
  const { store: other } = makeWorld({ journal: new MemoryJournal({ epoch: 2 }) });
  await other.arriving.prepare(mailbox, 'first');
  await other.arriving.arrive(mailbox);
  assert.equal(
    other.recipients.account(other.mailboxByAddress(ADDRESS)?.id ?? 0).lockedMs,
    store.recipients.account(id).lockedMs,
  );
});
