import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { ScramClient } from '../../access/testing/scram-client.ts';
import { parseAddress } from '../../mail/address.ts';
import { digestApplied } from '../../store/digest.ts';
import { rebuild } from '../../store/testing/store-world.ts';
import { loginWorld, makeUser, moveMailbox, PASSWORD } from '../testing/login-world.ts';
import { splitNames } from './login-names.ts';

const [ANNA, BO, INFO] = ['anna@example.test', 'bo@example.test', 'info@example.test'];
const BOTH = `${ANNA}/${INFO}`;

/** Anna, in the first storage group, has full access to info in the second. Bo has not. */
async function story() {
  const world = await loginWorld();
  const [here, there] = [world.first.store, world.second.store];
  const [anna, bo] = [await makeUser(here, ANNA), await makeUser(here, BO)];
  const info = await there.recipients.access.createShared({ address: INFO, displayName: '' });
  await there.recipients.access.setAccess(info.id, anna.guid, 'full');
  return { ...world, here, there, anna, bo, info };
}

test('login names: two in one: divided at the first slash behind the @, and no address ever is', async () => {
  assert.deepEqual(splitNames({ user: 'a/b@x.test/c/d@x.test' }), { user: 'a/b@x.test', mailbox: 'c/d@x.test' });
  assert.deepEqual(splitNames({ user: BOTH, authorizationId: BOTH }), { user: ANNA, mailbox: INFO });
  assert.deepEqual(splitNames({ user: 'anna', authorizationId: 'info' }), { user: 'anna', mailbox: 'info' });
  const names = fc.string({ unit: fc.constantFrom('a', '@', '/', '"', '.', '@x.test'), maxLength: 8 });
  const isWhole = (typed: string): void => {
    const { user, mailbox } = splitNames({ user: typed });
    assert.equal(mailbox === undefined ? user : `${user}/${mailbox}`, typed);
    if (parseAddress(typed) !== undefined) assert.equal(mailbox, undefined);
  };
  await fc.assert(fc.property(names, isWhole), { numRuns: 2_000, seed: 1, examples: [['"a@a/a"@x.test']] });
});

test('delegates: a login that names both: opens the shared mailbox, with her password and her right only', async () => {
  const { logIn, opens, anna, info, second } = await story();
  assert.deepEqual(await logIn(BOTH), {
    outcome: 'ok',
    mailboxId: info.id,
    address: INFO,
    guid: info.guid,
    storageGroup: 'Second',
    delegate: { mailboxId: anna.id, address: ANNA, guid: anna.guid, storageGroup: 'First' },
  });
  assert.deepEqual([await opens(`${ANNA}/Info `), await opens('anna', PASSWORD, INFO)], [INFO, INFO]);
  assert.deepEqual(await logIn(ANNA, PASSWORD, 'anna'), await logIn(ANNA));
  for (const user of [INFO, `${BO}/${INFO}`, `${ANNA}/${BO}`, `${ANNA}/nobody`, `${ANNA}/`, `${INFO}/${INFO}`])
    assert.equal(await opens(user), 'wrong', user);
  assert.equal(await opens(BOTH, 'a guess'), 'wrong');
  assert.equal(rebuild(second).digest, digestApplied(second.database).sha256);
});

test('delegates: by SCRAM: the same, and refused once a second factor is required', async () => {
  const { authenticator, done, accountPolicy } = await story();
  const opens = async (user: string): Promise<string> => {
    const [client, talk] = [new ScramClient(user, PASSWORD), authenticator.scram.begin('192.0.2.1')];
    const first = await done(talk.next(client.first()));
    assert.ok(first.outcome === 'challenge');
    const final = await done(talk.next(client.final(first.message)));
    const last = final.outcome === 'challenge' ? await done(talk.next('')) : final;
    return last.outcome === 'ok' ? last.address : last.outcome;
  };
  assert.deepEqual([await opens(BOTH), await opens(`${BO}/${INFO}`)], [INFO, 'wrong']);
  accountPolicy.requiresSecondFactor = true;
  assert.deepEqual([await opens(BOTH), await opens(BO)], ['wrong', 'wrong']);
});

test('delegates: people of a directory: open it with that password, and nobody logs in as it', async () => {
  const { directory, opens, logIn, session, here, there, info } = await story();
  for (const name of ['cy', 'info'])
    directory.people.push({ id: name, identity: name, addresses: [`${name}@example.test`], displayName: '' });
  assert.deepEqual([await opens('cy'), await opens(INFO)], ['cy@example.test', 'wrong']);
  const cy = here.mailboxByAddress('cy@example.test') ?? there.mailboxByAddress('cy@example.test');
  await there.recipients.access.setAccess(info.id, cy?.guid ?? '', 'full');
  const ends = session(await logIn('cy', PASSWORD, INFO));
  assert.equal(await ends(), 0);
  directory.disabled.add('cy');
  assert.equal(await ends(125_000), 1);
});

test('delegates: new addresses and moves of either side: the right stays, and is not that of her old address', async () => {
  const { opens, here, there, anna, info, first } = await story();
  await here.recipients.rename(anna.id, { address: 'berg@example.test', removed: [ANNA] });
  await makeUser(here, ANNA);
  await there.recipients.rename(info.id, { address: 'desk@example.test' });
  assert.deepEqual([await opens(`berg@example.test/${INFO}`), await opens(BOTH)], ['desk@example.test', 'wrong']);
  await moveMailbox(anna.guid, here, there);
  assert.equal(await opens('berg@example.test/desk'), 'desk@example.test');
  first.journal.startEpoch(3);
  await here.recentMarks.begin();
  const id = await moveMailbox(info.guid, there, here);
  assert.equal(await opens('berg@example.test/desk'), 'desk@example.test');
  assert.ok(here.recipients.access.isShared(id));
});

type Story = Awaited<ReturnType<typeof story>>;

const changes: readonly (readonly [string, ends: number, (story: Story) => Promise<unknown>])[] = [
  ['her right is removed', 1, ({ there, info, anna }) => there.recipients.access.setAccess(info.id, anna.guid, null)],
  ['she gets a new password', 1, ({ here, anna }) => here.setCredential(anna.id, 'another')],
  ['she is locked', 1, ({ here, anna }) => here.recipients.setLocked(anna.id, true)],
  ['her own mailbox becomes shared', 1, ({ here, anna }) => here.recipients.access.setShared(anna.id, true)],
  [
    'both are removed',
    1,
    (s) => Promise.all([s.here.recipients.remove(s.anna.id), s.there.recipients.remove(s.info.id)]),
  ],
  ['the shared mailbox is removed', 1, ({ there, info }) => there.recipients.remove(info.id)],
  ['the opened mailbox is locked', 0, ({ there, info }) => there.recipients.setLocked(info.id, true)],
  [
    "somebody else's right is removed",
    0,
    async ({ there: { recipients }, info, bo }) => {
      for (const isGranted of [true, false])
        await recipients.access.setAccess(info.id, bo.guid, isGranted ? 'full' : null);
    },
  ],
];

for (const [what, expected, change] of changes) {
  test(`delegates: ${what}: her session ${expected === 1 ? 'ends' : 'goes on'}`, async () => {
    const open = await story();
    const ends = open.session(await open.logIn(BOTH));
    assert.equal(await ends(), 0);
    await change(open);
    assert.equal(await ends(), expected);
    assert.equal(await open.opens(BOTH), expected === 1 ? 'wrong' : INFO);
  });
}

test('shared mailboxes: converted from a regular one: it has no password, and takes none', async () => {
  const { here, bo, opens } = await story();
  const { password } = await here.recipients.access.addAppPassword(bo.id, 'Phone');
  await here.recipients.access.setShared(bo.id, true);
  await assert.rejects(here.setCredential(bo.id, 'any'), { code: 'MailboxIsShared' });
  await assert.rejects(here.recipients.access.addAppPassword(bo.id, 'Phone'), { code: 'MailboxIsShared' });
  await here.recipients.access.setShared(bo.id, false);
  assert.deepEqual([await opens(BO), await opens(BO, password)], ['wrong', 'wrong']);
  assert.deepEqual(here.recipients.access.appPasswords(bo.id), []);
});
