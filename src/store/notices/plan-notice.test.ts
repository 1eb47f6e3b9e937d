import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sieveLimits } from '../../mail/sieve/limits.ts';
import { withActive, withRenamed, withScript } from '../../mail/sieve/script-set.ts';
import { MAX_NOTICES_PER_DAY } from '../limits.ts';
import { ALL_MAILBOXES } from '../mailbox-state.ts';
import { ANNA, BO, idOf, mailOf, outboxOf, rulesWorld, takenOver } from '../testing/rules-world.ts';
import type { World } from '../testing/store-world.ts';

const FORWARDED = 'INBOX: Your mail is forwarded to a new address';

/** The decoded bodies of the messages in Anna's inbox. */
function notices(world: World): readonly string[] {
  const { store } = world;
  return store.messages(store.folderByName(idOf(world, ANNA), 'INBOX')?.id ?? 0, 1, 1e9, 1_000).map(({ bodyId }) => {
    const [header = '', ...body] = store.body(bodyId).toString().split('\r\n\r\n');
    return Buffer.from(body.join('\r\n\r\n'), header.includes('base64') ? 'base64' : 'utf8').toString();
  });
}

function scriptsOf(world: World) {
  const change = (next: Parameters<World['store']['scripts']['change']>[1]) =>
    world.store.scripts.change(idOf(world, ANNA), next, 'managesieve');
  const required = 'require ["include", "variables", "copy", "enotify"];';
  return {
    change,
    put: (name: string, text: string) => change((all) => withScript(all, name, `${required} ${text}`)),
    activate: (name?: string) => change((all) => withActive(all, name)),
  };
}

test('owner notices: a rule that discards, a forwarding and a full mailbox: the notice is in the inbox, and nowhere else', async () => {
  const world = await rulesWorld({ [ANNA]: 'redirect "thief@far.test"; discard;', '': 'discard; stop;' });
  const { store } = world;
  const id = idOf(world, ANNA);
  await store.recipients.forward(id, { to: BO, keepsCopy: false });
  await store.settings.setLimits(id, { storageBytes: 1, messages: 1 });
  const name = 'Tëlefon"> Bcc: x@far.test';
  const { password, hash } = await store.recipients.access.addAppPassword(id, name, 'self-service');
  await store.recipients.access.addPasskey(id, { id: 'a', name: 'Key', site: 'x', publicKey: 'b' }, 'self-service');
  const subjects = ['INBOX: An app password was added to your account', 'INBOX: A passkey was added to your account'];
  assert.deepEqual([mailOf(world, ANNA), mailOf(world, BO), outboxOf(world)], [subjects, [], []]);
  const [text = ''] = notices(world);
  for (const part of [
    JSON.stringify(name),
    '14 Nov 2023 22:13:20',
    'on the self-service page',
    'tell your administrator',
  ])
    assert.ok(text.includes(part), part);
  assert.ok(!text.includes(password) && !text.includes(hash));
});

test('owner notices: a notification, and then a redirect to the same address: each is reported', async () => {
  const world = await rulesWorld({});
  const { put, activate } = scriptsOf(world);
  await put('main', 'notify "mailto:one@far.test";');
  await activate('main');
  await put('main', 'redirect "one@far.test";');
  assert.match(notices(world).join(), /Notifications .* <one@far.test>.*forwarded to <one@far.test>/s);
});

test('owner notices: scripts: each target is reported when it becomes active, also through includes and variables', async () => {
  const world = await rulesWorld({});
  const { put, activate, change } = scriptsOf(world);
  await world.store.scripts.change(ALL_MAILBOXES, (all) => withScript(all, 'shared', 'redirect "shared@far.test";'));
  const steps: readonly (readonly [() => Promise<void>, RegExp?])[] = [
    [() => put('main', 'include :optional "more"; redirect :copy "one@far.test";')],
    [() => activate('main'), /<one@far.test>[\s\S]*ManageSieve/],
    [() => put('main', 'include :optional "more"; keep; redirect "ONE@far.test";')],
    [() => put('spare', 'if true { redirect "two@far.test"; }')],
    [() => change((all) => withRenamed(all, 'spare', 'more')), /^(?![\s\S]*one@)[\s\S]*<two@far.test>/],
    [() => put('more', 'include :global "shared";'), /<shared@far.test>/],
    [() => put('more', `set "a" "x"; redirect "\${a}@far.test";`), /computes/],
    [() => put('more', `set "a" "y"; redirect "\${a}@far.test";`), /computes/],
    [() => put('other', 'keep;')],
    [() => activate(undefined)],
    [() => activate('main'), /<ONE@far.test>/],
    [() => put('other', `# ${'x'.repeat(sieveLimits.scriptBytes - 100)}`), /too large/],
  ];
  for (const [index, [step, expected]] of steps.entries()) {
    const before = notices(world).length;
    await step();
    const added = notices(world).slice(before);
    assert.equal(added.length, expected ? 1 : 0, `step ${index}`);
    if (expected) assert.match(added[0] ?? '', expected);
  }
});

test("owner notices: an inactive script that the organisation's includes: its targets are reported", async () => {
  const world = await rulesWorld({});
  const { put } = scriptsOf(world);
  const text = 'require "include"; redirect "archive@far.test"; include :personal :optional "early";';
  await world.store.scripts.change(ALL_MAILBOXES, (all) => withActive(withScript(all, 'first', text), 'first'));
  await put('unused', 'redirect "nobody@far.test";');
  await put('early', 'redirect "thief@far.test";');
  await put('early', 'keep; redirect "thief@far.test";');
  assert.deepEqual(
    notices(world).map((each) => each.match(/<.*>/g)),
    [['<thief@far.test>']],
  );
});

test('owner notices: the log ends at any record, and the request is repeated: one notice, and never a change without it', async () => {
  const world = await rulesWorld({});
  const put = (of: World) =>
    scriptsOf(of).change((all) => withActive(withScript(all, 'main', 'redirect "thief@far.test";'), 'main'));
  const before = world.journal.records.length;
  await put(world);
  for (let count = before; count <= world.journal.records.length; count++) {
    const next = takenOver(world, count);
    if (next.store.scripts.of(idOf(next, ANNA)).length > 0) assert.deepEqual(mailOf(next, ANNA), [FORWARDED]);
    await put(next);
    assert.deepEqual(mailOf(next, ANNA), [FORWARDED], `after ${count - before} records`);
  }
});

test('owner notices: a flood: ends with a notice that says so, hides no other kind, and starts again the next day', async () => {
  const world = await rulesWorld({});
  const id = idOf(world, ANNA);
  const { access } = world.store.recipients;
  const replace = () =>
    access.removeAppPassword(id, null).then(() => access.addAppPassword(id, 'Phone', 'self-service'));
  for (let count = 0; count < 2 * MAX_NOTICES_PER_DAY; count++) await replace();
  const isLast = notices(world).map((text) => text.includes('will not be reported'));
  assert.deepEqual(isLast, [...Array.from({ length: MAX_NOTICES_PER_DAY - 1 }, () => false), true]);
  await access.addPasskey(id, { id: 'a', name: 'Key', site: 'x', publicKey: 'b' }, 'self-service');
  world.clock.nowMs += 86_400_000;
  await replace();
  assert.equal(notices(world).length, MAX_NOTICES_PER_DAY + 2);
});
