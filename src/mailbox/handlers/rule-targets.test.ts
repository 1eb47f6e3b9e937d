/** Simple rules that follow their folder, and rules that forward. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { call } from '../../base/wire/method.ts';
import { ruleMethods } from '../../copy-api/mailboxes/rule-methods.ts';
import { NO_RULES, newForwardingRules, type Rule, withSimpleRules } from '../../mail/sieve/simple-rules.ts';
import { ANNA, idOf, letter, mailOf, outboxOf, rulesWorld, setScript } from '../../store/testing/rules-world.ts';
import { folderObjectId } from '../account/object-ids.ts';
import { updateRuleFolders } from '../account/rule-folders.ts';
import { handlersOver } from '../testing/handlers.ts';

const RULE: Rule = {
  name: 'Letters',
  isOn: true,
  needsAll: true,
  conditions: [{ field: 'subject', test: 'contains', text: 'letter 1' }],
  folder: null,
  marksRead: false,
  flags: false,
};

async function start() {
  const world = await rulesWorld({});
  const { store } = world;
  const [handlers, id] = [handlersOver(store), idOf(world, ANNA)];
  const peer = {
    ask: async (method: string, body: Uint8Array) =>
      Buffer.from((await handlers[method]?.(Buffer.from(body), '')) ?? []),
  };
  const set = (parts: object) => call(peer, ruleMethods.setSimpleRules, { address: ANNA, ...parts });
  const read = async () => (await call(peer, ruleMethods.simpleRules, { address: ANNA })).rules.rules;
  return { world, store, id, set, read };
}

test('simple rules: the parent of a folder is renamed: mail and the form follow, also after a stale save', async () => {
  const { world, store, id, set, read } = await start();
  await store.createFolder(id, 'Work/Orders');
  await set({ rules: [{ ...RULE, folder: 'Work/Orders' }] });
  const stale = await read();
  await store.renameFolder(id, 'Work', 'Office');
  await store.deliver(letter(10));
  assert.equal((await read())[0]?.folder, 'Office/Orders');
  await set({ rules: stale });
  await store.deliver(letter(11));
  assert.deepEqual(mailOf(world, ANNA), ['Office/Orders: letter 10', 'Office/Orders: letter 11']);
});

test('simple rules: a rule without an id: follows a rename, and not a move into the trash', async () => {
  const { world, store, id } = await start();
  await store.scripts.change(id, (none) => withSimpleRules(none, { ...NO_RULES, rules: [{ ...RULE, folder: 'A' }] }));
  for (const [number, from, to] of [
    [10, 'A', 'B'],
    [11, 'B', 'Trash/B'],
  ] as const) {
    await store.deliver(letter(number));
    await updateRuleFolders(store, id);
    await store.renameFolder(id, from, to);
    await updateRuleFolders(store, id);
  }
  await store.deliver(letter(12));
  assert.deepEqual(mailOf(world, ANNA).toSorted(), ['B: letter 12', 'Trash/B: letter 10', 'Trash/B: letter 11']);
});

test("mailboxid: another mailbox's id and an unknown one: fall back to the name", async () => {
  const { world, store, id } = await start();
  const own = folderObjectId(store, await store.createFolder(id, 'Own'));
  const other = own.replace(/^F./, 'Fx');
  const script = `require "mailboxid"; if mailboxidexists ["${own}", "${other}"] { discard; }
    elsif mailboxidexists "${own}" { fileinto :mailboxid "${other}" "Archive"; }`;
  await setScript(world, ANNA, script);
  await store.deliver(letter(1));
  assert.deepEqual(mailOf(world, ANNA), ['Archive: letter 1']);
});

test('simple rules: a rule forwards: only matching mail, with a copy, and within the limits', async () => {
  const { world, store, set } = await start();
  const rule = { ...RULE, forwardTo: ['a@far.test'] };
  await set({ rules: [rule] });
  for (const number of [1, 2]) await store.deliver(letter(number));
  assert.deepEqual(
    outboxOf(world).map(({ to }) => to.join()),
    ['a@far.test'],
  );
  assert.match(mailOf(world, ANNA).join(), /forwarded to a new address.*letter 1.*letter 2/);
  const to = Array.from({ length: 10 }, (_, at) => `b${at}@far.test`);
  await assert.rejects(set({ forwarding: { isOn: true, to, keepsCopy: true } }), /over 10 addresses/);
  await assert.rejects(set({ rules: [{ ...RULE, forwardTo: [ANNA] }] }), /is this mailbox/);
  await store.scripts.setRedirectsOutside(false);
  await assert.rejects(set({ rules: [{ ...RULE, forwardTo: ['c@far.test'] }] }), /forbidden/);
  await set({ rules: [rule, RULE] });
  await store.deliver(letter(12));
  assert.equal(outboxOf(world).length, 1);
});

test('simple rules: a forwarding rule is new if it is turned on or widened, and not if it is renamed', () => {
  const rule = { ...RULE, forwardTo: ['a@far.test'] };
  const isNew = (before: Rule, after: Rule) => newForwardingRules([before], [after]).length === 1;
  assert.ok(isNew({ ...rule, isOn: false }, rule));
  assert.ok(isNew(rule, { ...rule, conditions: [{ field: 'from', test: 'contains', text: '@' }] }));
  assert.ok(!isNew(rule, { ...rule, name: 'Other' }));
});
