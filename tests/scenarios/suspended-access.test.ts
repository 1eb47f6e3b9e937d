/** What a reset, a conversion, the directory and a revocation stop. tests/life-cycle combines them at random. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { DAY_MS } from '../../src/base/units.ts';
import { accessMethods } from '../../src/copy-api/accounts/access-methods.ts';
import { ownerMethods } from '../../src/copy-api/accounts/owner-methods.ts';
import { changePersonal, pictureSenders, readPersonal } from '../../src/dav/front/personal-properties.ts';
import type { UserDirectory } from '../../src/directory/user-directory/user-directory.ts';
import { subjectOf } from '../life-cycle/checks.ts';
import { PASSWORD, startWorld } from '../life-cycle/start-world.ts';
import { FRIEND, PARTNER, SECOND, STORAGE_GROUPS, STRANGER } from '../life-cycle/world/names.ts';

const [ANNA, BO, CY, EVA, THIEF] = ['anna@a.test', 'bo@a.test', 'cy@a.test', 'eva@b.test', 'thief@near.test'];
const [FIRST = ''] = STORAGE_GROUPS;
const REQUIRE = 'require ["copy", "enotify", "include", "variables"];';

async function start(t: TestContext, people?: UserDirectory) {
  const { world, run, ...mail } = await startWorld(
    t,
    [
      [ANNA, BO],
      [CY, EVA],
    ],
    { people },
  );
  const { frontEnd } = world;
  world.showCustomersToCopies();
  let [password, serial] = [PASSWORD, 0];
  const home = () => world.groups.find(({ store }) => store.mailboxByAddress(ANNA)) ?? assert.fail();
  const mailbox = () => home().store.mailboxByAddress(ANNA) ?? assert.fail();
  const account = async (secret = password) => world.accountOf(await world.finish(frontEnd.logIn(ANNA, secret)));
  const settings = async () => (await world.finish(frontEnd.openSettings(ANNA, password))) ?? assert.fail();
  const warningsOf = async (command: string, given = {}) => {
    const before = world.cluster.progress.length;
    await run(command, { Identity: ANNA, ...given });
    return world.cluster.progress.slice(before).join('\n');
  };
  return {
    ...mail,
    world,
    run,
    home,
    mailbox,
    account,
    warningsOf,
    own: (async (method, request) => world.finish((await settings()).change(method, request))) as Awaited<
      ReturnType<typeof settings>
    >['change'],
    reset: () => {
      password = `password-${++serial}-new`;
      return warningsOf('Set-Mailbox', { Password: password });
    },
    script: async (text: string, name = 'main') => {
      const { scripts } = (await account()) ?? assert.fail();
      await world.finish(scripts.put(name, `${REQUIRE} ${text}`));
      if (name === 'main') await world.finish(scripts.activate(name));
    },
    suspended: async () =>
      (await run('Get-MailboxAccess', { Identity: ANNA })).flatMap((row) =>
        row['SuspendedBy'] ? `${String(row['Name'])} ${String(row['SuspendedBy'])}` : [],
      ),
    /** Who gets a new message for Anna, or a notification of it. */
    receivers: async () => {
      const subject = `mail-${++serial}`;
      frontEnd.left.clear();
      assert.ok(await world.finish(frontEnd.connect('smtp').send(STRANGER, ANNA, subject)));
      await world.deliverNewMail();
      const inside = [ANNA, BO, CY, EVA, 'dora@a.test'].filter((each) => mail.subjectsOf(each).includes(subject));
      return [...inside, ...[...frontEnd.left.keys()].sort()];
    },
  };
}
type Story = Awaited<ReturnType<typeof start>>;

const forward = ({ own }: Story, ...to: string[]) =>
  own(ownerMethods.setSimpleRules, { forwarding: { isOn: true, to, keepsCopy: false } });
const conditions = [{ field: 'subject', test: 'contains', text: 'mail' }] as const;
const RULE = { name: '', isOn: true, needsAll: true, conditions, folder: null, marksRead: false, flags: false };
const padding = `/* ${'x'.repeat(150_000)} */`;

const diversions: Record<string, (story: Story) => Promise<unknown>> = {
  'the forwarding form': (story) => forward(story, THIEF),
  'the rules form': ({ own }) => own(ownerMethods.setSimpleRules, { rules: [{ ...RULE, forwardTo: [THIEF] }] }),
  'a redirect that discards': ({ script }) => script(`redirect "${THIEF}"; discard;`),
  'a notification': ({ script }) => script(`notify "mailto:${THIEF}";`),
  'a computed target': ({ script }) => script(`set "user" "thief"; redirect "$\{user}@near.test";`),
  'an included script': async ({ script }) => {
    await script('include :optional "other";');
    await script(`redirect "${THIEF}";`, 'other');
  },
  'scripts too large to parse': async ({ script }) => {
    await script(padding, 'other');
    await script(`${padding} redirect "${THIEF}";`);
  },
  'a target among too many': ({ script }) => {
    const decoys = Array.from({ length: 120 }, (_, index) => `if false { redirect "x${index}@near.test"; }`);
    return script(`${decoys.join('\n')} redirect "${THIEF}";`);
  },
  'a script of the last release': async (story) => {
    await forward(story, THIEF);
    await story.home().store.settings.set(story.mailbox().id, { accessMarks: null });
  },
};

for (const [way, divert] of Object.entries(diversions))
  test(`reset: ${way}: sends nothing until the user confirms it, and again after the next reset`, async (t) => {
    const story = await start(t);
    const { reset, receivers, own } = story;
    await divert(story);
    assert.ok((await receivers()).includes(THIEF));
    for (let round = 0; round < 2; round++) {
      assert.match(await reset(), /are suspended until the user confirms/);
      await own(ownerMethods.setSimpleRules, { absence: { internal: `Away ${round}.` } });
      assert.deepEqual(await receivers(), [ANNA]);
      const { kind, name } = (await own(ownerMethods.suspended, {})).at(-1) ?? assert.fail();
      await own(ownerMethods.confirm, { kind, name });
      assert.ok((await receivers()).includes(THIEF));
    }
  });

test("reset: old, internal and administrators' access stays, and the rest is named, also after a move", async (t) => {
  const story = await start(t);
  const { world, run, own, reset, receivers, account, script, mailbox, home } = story;
  const addPasskey = (name: string) => own(ownerMethods.addPasskey, { id: name, name, site: 'a.test', publicKey: 'k' });
  const old = await own(ownerMethods.addAppPassword, { name: 'Old' });
  await addPasskey('Old key');
  await script(`redirect "${FRIEND}";`);
  world.clock.skip(30 * DAY_MS - 60_000);
  const recent = await own(ownerMethods.addAppPassword, { name: 'Recent' });
  world.clock.skip(120_000);
  const [given] = await run('New-AppPassword', { Identity: ANNA, Name: 'Given' });
  const redirects = (...all: string[]) => all.map((to) => `redirect "${to}";`).join(' ');
  await run('Set-SieveScript', { Identity: 'main', Mailbox: ANNA, Script: redirects(FRIEND, 'archive@near.test') });
  await script(redirects(FRIEND, 'archive@near.test', BO, EVA, THIEF));
  await addPasskey('New key');

  assert.match(await reset(), /app passwords of anna@a.test \(Recent\) are suspended/);
  assert.match(String(story.messagesOf(ANNA).at(-1)), /"Recent" was suspended.*<thief@near.test> was suspended/s);
  await run('Move-Mailbox', { Identity: [ANNA], TargetDatabase: SECOND });
  await world.failOver(SECOND);
  await world.deliverWaitingMail();
  const names = ['Recent', 'New key', THIEF, EVA];
  assert.deepEqual(
    await story.suspended(),
    names.map((name) => `${name} PasswordReset`),
  );
  assert.deepEqual(await receivers(), [ANNA, BO, 'archive@near.test', FRIEND]);
  const logins = [old.password, String(given?.['Password']), recent.password].map((each) => account(each));
  assert.deepEqual((await Promise.all(logins)).map(Boolean), [true, true, false]);
  const asked = world.cluster.askActiveCopy(home().name, accessMethods.passkeyOwner, { guid: mailbox().guid });
  assert.deepEqual(
    (await world.finish(asked))?.passkeys.map(({ name }) => name),
    ['Old key'],
  );

  await run('Resume-MailboxAccess', { Identity: ANNA });
  assert.deepEqual([await story.suspended(), Boolean(await account(recent.password))], [[], true]);
});

test('reset: by every command that replaces a password: suspends', async (t) => {
  const story = await start(t);
  await forward(story, THIEF);
  const csv = { Identity: undefined, FromCsv: `Email;Password\n${ANNA};another-password\n`, UpdatePasswords: true };
  for (const [command, given] of [
    ['Suspend-MailboxAccess', {}],
    ['Set-Mailbox', { RemovePassword: true }],
    ['New-Mailbox', csv],
  ] as const) {
    assert.match(await story.warningsOf(command, given), /to thief@near.test are suspended/, command);
    assert.deepEqual(await story.receivers(), [ANNA]);
    await story.run('Resume-MailboxAccess', { Identity: ANNA });
    assert.deepEqual(await story.receivers(), [THIEF]);
  }
});

test('reset: a failover loses its last records: the new password never comes without the suspension', async (t) => {
  for (let lost = 1; lost <= 3; lost++)
    await t.test(`${lost} lost`, async (inner) => {
      const story = await start(inner);
      await forward(story, THIEF);
      await story.reset();
      story.home().loseLastRecords(lost);
      await story.world.failOver(FIRST);
      if ((await story.account()) !== undefined) assert.deepEqual(await story.suspended(), [`${THIEF} PasswordReset`]);
    });
});

test('reset: a ManageSieve session that is not closed yet: changes nothing any more', async (t) => {
  const { account, reset, world } = await start(t);
  const session = (await account()) ?? assert.fail();
  session.tieScriptsToLogin();
  await world.finish(session.scripts.put('main', 'keep;'));
  await reset();
  await assert.rejects(world.finish(session.scripts.put('main', `redirect "${THIEF}";`)), { code: 'Unauthorized' });
});

test("conversion: the user's external forwarding ends, however old, and an administrator's continues", async (t) => {
  const story = await start(t);
  await forward(story, FRIEND, BO);
  story.world.clock.skip(400 * DAY_MS);
  await story.run('Set-Mailbox', {
    Identity: ANNA,
    ForwardingAddress: 'archive@near.test',
    DeliverToMailboxAndForward: true,
  });
  assert.match(await story.warningsOf('Set-Mailbox', { Type: 'Shared' }), /to friend@near.test are suspended/);
  assert.deepEqual(await story.receivers(), [ANNA, BO, 'archive@near.test']);
});

test('directory: a disabled user forwards nothing outside, and an outage changes nothing either way', async (t) => {
  let isDisabled: boolean | undefined = false;
  const none = async () => undefined;
  const story = await start(t, { resolve: none, verify: none, isDisabled: async () => isDisabled });
  const { world, home, mailbox, receivers } = story;
  await forward(story, FRIEND, BO);
  await home().store.setCredential(mailbox().id, null);
  await home().store.recipients.identities.bind(ANNA, 'anna');
  const [stopped, open] = [
    [ANNA, BO],
    [BO, FRIEND],
  ];
  for (const [state, expected] of [
    [undefined, open],
    [true, stopped],
    [undefined, stopped],
    [false, open],
  ] as const) {
    isDisabled = state;
    assert.deepEqual(await receivers(), expected);
  }
  // No mail arrives between the lock and the outage.
  isDisabled = true;
  await world.deliverWaitingMail();
  isDisabled = undefined;
  await world.failOver(FIRST);
  await world.deliverWaitingMail();
  await story.run('Resume-MailboxAccess', { Identity: ANNA });
  assert.deepEqual([await story.suspended(), await receivers()], [[`${FRIEND} DisabledInDirectory`], stopped]);
});

for (const target of [BO, CY])
  for (const isOld of [false, true])
    test(`user's forwarding: to ${target}, set by ${isOld ? 'the last' : 'this'} release: follows the target, not its address`, async (t) => {
      const story = await start(t);
      const { world, run, receivers } = story;
      await forward(story, target);
      if (isOld) {
        await story.home().store.settings.set(story.mailbox().id, { accessMarks: null });
        await world.failOver(FIRST);
        await world.deliverWaitingMail();
      }
      await run('Set-Mailbox', { Identity: target, PrimarySmtpAddress: 'dora@a.test' });
      await run('Set-Mailbox', { Identity: 'dora@a.test', RemoveEmailAddress: [target] });
      await run('New-Mailbox', { Identity: target, Password: PASSWORD });
      await story.own(ownerMethods.setSimpleRules, { rules: [RULE] });
      assert.deepEqual(await receivers(), ['dora@a.test']);
      await run('Remove-Mailbox', { Identity: 'dora@a.test' });
      assert.deepEqual(await receivers(), [ANNA]);
      await forward(story, target);
      assert.deepEqual(await receivers(), [target], 'she has entered the address again');
    });

test('revocation: queued mail in any storage group: stays held until it is released, and later mail leaves', async (t) => {
  const story = await start(t);
  const { world, run, logIn } = story;
  const submit = async (user: string, subject: string) => {
    assert.ok(await world.finish((await logIn(user)).send(user, PARTNER, subject)));
    await world.deliverNewMail();
  };
  const left = async () => {
    await run('Retry-Queue');
    await world.deliverWaitingMail();
    return world.frontEnd.left.get(PARTNER)?.map(subjectOf).sort();
  };
  await submit(ANNA, 'mail-before-move');
  await submit(BO, 'mail-of-bo');
  await run('Move-Mailbox', { Identity: [ANNA], TargetDatabase: SECOND });
  await submit(ANNA, 'mail-after-move');
  const user = { guid: story.mailbox().guid, address: ANNA };
  await world.finish(changePersonal(world.dav, user, pictureSenders(user.guid), { [THIEF]: '' }));

  await run('Set-Mailbox', { Identity: ANNA, AccountDisabled: true });
  assert.match(await story.warningsOf('Revoke-MailboxAccess'), /queued messages of anna@a.test \(2\) stay held/);
  await run('Set-Mailbox', { Identity: ANNA, AccountDisabled: false });
  assert.deepEqual(await world.finish(readPersonal(world.dav, user, [pictureSenders(user.guid)])), [{}]);
  for (const name of STORAGE_GROUPS) await world.failOver(name);
  await submit(ANNA, 'mail-later');
  world.frontEnd.partnerOutcome = 'delivered';
  assert.deepEqual(await left(), ['mail-later', 'mail-of-bo']);
  const [held] = await run('Get-Message');
  assert.match(String(held?.['HoldReason']), /revoked/);
  await run('Resume-Message', { Identity: held?.['Identity'] });
  assert.deepEqual(await left(), ['mail-before-move', 'mail-later', 'mail-of-bo']);
});
