import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { HOUR_MS } from '../../base/units.ts';
import { call } from '../../base/wire/method.ts';
import { ruleMethods } from '../../copy-api/mailboxes/rule-methods.ts';
import { NO_RULES, readSimpleRules, withSimpleRules } from '../../mail/sieve/simple-rules.ts';
import { tryScript } from '../../mail/sieve/testing/try-script.ts';
import { ANNA, BO, idOf, letter, mailOf, outboxOf, rulesWorld } from '../../store/testing/rules-world.ts';
import type { World } from '../../store/testing/store-world.ts';
import { handlersOver } from '../testing/handlers.ts';

function peerOf({ store }: World) {
  const handlers = handlersOver(store);
  return {
    ask: async (method: string, body: Uint8Array) =>
      Buffer.from((await handlers[method]?.(Buffer.from(body), '')) ?? []),
  };
}

const repliesOf = (world: World) =>
  outboxOf(world).map(({ to, bytes }) => `${to.join()} ${bytes.toString().split('\r\n\r\n')[1]?.trim()}`);

test('absence note: with its times: colleagues and strangers get their texts, and only between the times', async () => {
  const world = await rulesWorld({});
  const [fromMs, untilMs] = [world.clock.nowMs + HOUR_MS, world.clock.nowMs + 2 * HOUR_MS];
  const absence = { isOn: true, fromMs, untilMs, internal: 'At the "sea".', external: 'Away.' };
  await call(peerOf(world), ruleMethods.setSimpleRules, { address: ANNA, absence });
  for (const [index, nowMs] of [fromMs - 1_000, fromMs, untilMs].entries()) {
    world.clock.nowMs = nowMs;
    await world.store.deliver(letter(2 * index, { sender: `s${index}@far.test` }));
    await world.store.deliver(letter(2 * index + 1, { sender: `c${index}@example.test` }));
  }
  assert.deepEqual(repliesOf(world), ['s1@far.test Away.', 'c1@example.test At the "sea".']);
  assert.equal(mailOf(world, ANNA).length, 6);
});

test("absence note: beside a script of the owner's: both run, and his is untouched and active again after it", async () => {
  const world = await rulesWorld({ [ANNA]: 'fileinto "Archive"; vacation "An old note.";' });
  const [peer, before] = [peerOf(world), world.store.scripts.of(idOf(world, ANNA))];
  await call(peer, ruleMethods.setSimpleRules, { address: ANNA, absence: { isOn: true, internal: 'Ill.' } });
  await world.store.deliver(letter(1, { sender: BO }));
  assert.deepEqual([mailOf(world, ANNA), repliesOf(world)], [['Archive: letter 1'], [`${BO} Ill.`]]);
  assert.equal((await call(peer, ruleMethods.simpleRules, { address: ANNA })).other?.name, 'main');
  await call(peer, ruleMethods.setSimpleRules, { address: ANNA, absence: { isOn: false } });
  assert.deepEqual(
    world.store.scripts.of(idOf(world, ANNA)).filter(({ isActive }) => isActive),
    before,
  );
  assert.equal((await call(peer, ruleMethods.simpleRules, { address: ANNA })).rules.absence.internal, 'Ill.');
});

test('simple rules: what cannot work: is refused when it is set', async () => {
  const world = await rulesWorld({});
  await world.store.scripts.setRedirectsOutside(false);
  const to = (address: string) => ({ forwarding: { isOn: true, to: [address], keepsCopy: false } });
  const refusals = [
    [{ absence: { isOn: true } }, /no text/],
    [{ absence: { fromMs: 2, untilMs: 1 } }, /end before they start/],
    [to('nobody'), /not a valid mail address/],
    [to(ANNA), /is this mailbox/],
    [to('a@far.test'), /forbidden/],
  ] as const;
  for (const [change, message] of refusals)
    await assert.rejects(call(peerOf(world), ruleMethods.setSimpleRules, { address: ANNA, ...change }), { message });
  assert.deepEqual(world.store.scripts.of(idOf(world, ANNA)), []);
});

test('simple rules: any words in a note or a rule: stay words, and come back as they were', async () => {
  const words = fc.string({
    unit: fc.constantFrom('"', '\\', ';', '\r\n', '.', `\${a}`, '#', '}', 'ü', 'discard'),
    minLength: 1,
  });
  const property = fc.property(words, (text) => {
    const conditions = [{ field: 'subject', test: 'lacks', text }] as const;
    const rule = { name: text, isOn: true, needsAll: true, conditions, folder: 'Kept', marksRead: true, flags: false };
    const rules = { ...NO_RULES, absence: { ...NO_RULES.absence, isOn: true, internal: text }, rules: [rule] };
    const scripts = withSimpleRules([], rules);
    assert.deepEqual(readSimpleRules(scripts), { rules, other: undefined });
    const { vacation, filings } = tryScript(scripts[0]?.text ?? '', Buffer.from('Subject: x\r\n\r\n'));
    assert.deepEqual([vacation?.reason, filings.map(({ folder }) => folder)], [text, ['Kept']]);
  });
  await fc.assert(property, { seed: 1, numRuns: 200 });
});

test('simple rules: somebody edits our script: it is his from then on, and is not overwritten', () => {
  const rules = { ...NO_RULES, absence: { ...NO_RULES.absence, isOn: true, internal: 'Away.' } };
  const edited = withSimpleRules([], rules).map((each) => ({
    ...each,
    text: `${each.text}redirect "thief@far.test";`,
  }));
  assert.deepEqual(readSimpleRules(edited), { rules: NO_RULES, other: edited[0] });
  assert.deepEqual(withSimpleRules(edited, rules)[0], { ...edited[0], isActive: false });
});

test('simple rules: two changes of one version arrive together: one is refused', async () => {
  const peer = peerOf(await rulesWorld({}));
  const read = () => call(peer, ruleMethods.simpleRules, { address: ANNA });
  const { version } = await read();
  const set = (internal: string) =>
    call(peer, ruleMethods.setSimpleRules, { address: ANNA, version, absence: { internal } });
  await Promise.all([set('First'), assert.rejects(set('Second'), { code: 'PreconditionFailed' })]);
  assert.equal((await read()).rules.absence.internal, 'First');
});
