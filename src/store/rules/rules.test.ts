import assert from 'node:assert/strict';
import { test } from 'node:test';
import PostalMime from 'postal-mime';
import { crc32 } from '../../base/checksum.ts';
import { piecesOf } from '../../base/pieces.ts';
import { DAY_MS } from '../../base/units.ts';
import type { Delivery } from '../../mail/transit/delivery.ts';
import { encodeTrace } from '../../mail/transit/delivery-trace.ts';
import { digestApplied } from '../digest.ts';
import type { Destination } from '../mail-types.ts';
import {
  ANNA,
  BO,
  idOf,
  letter,
  mailOf,
  outboxOf,
  rulesWorld,
  STRANGER,
  sendOn,
  setScript,
  takenOver,
} from '../testing/rules-world.ts';
import type { World } from '../testing/store-world.ts';

const NOTICE = 'INBOX: Your mail rules failed';
const SPAM = encodeTrace({ received: 'from x', names: new Map(), spam: 'Yes, score=9.0' });

/** What the tracking log is told beside the folders. */
async function notesOf({ store }: World, delivery: Delivery): Promise<readonly string[]> {
  let destinations: readonly Destination[] = [];
  await store.deliver(delivery, { onPlanned: (planned) => (destinations = planned) });
  return destinations.flatMap(({ detail }) => detail ?? []);
}

test('rules: a script files with flags: each folder has it once, and so has every copy', async () => {
  const script = `fileinto :flags "\\\\Seen work" "Archive"; fileinto :create "Lists/news"; addflag "\\\\Flagged"; keep; fileinto "inbox";`;
  const world = await rulesWorld({ [ANNA]: script });
  const archive = world.store.folderByName(idOf(world, ANNA), 'Archive')?.id ?? 0;
  assert.deepEqual(world.store.keywords(archive), []);
  await world.store.deliver(letter(1, { recipients: [ANNA, BO] }));
  const filed = ['Archive: letter 1 \\Seen work', 'INBOX: letter 1 \\Flagged', 'Lists/news: letter 1'];
  assert.deepEqual(mailOf(world, ANNA).toSorted(), filed);
  assert.deepEqual(mailOf(world, BO), ['INBOX: letter 1']);
  assert.deepEqual([world.store.folderById(archive)?.unseenCount, world.store.keywords(archive)], [0, ['work']]);
  assert.ok(world.store.subscriptions(idOf(world, ANNA)).includes('Lists/news'));
  assert.equal(digestApplied(takenOver(world).database).sha256, digestApplied(world.database).sha256);
});

test('rules: the log ends behind any record of a delivery, and the hub tries again: all is done once', async () => {
  const world = await rulesWorld({
    [ANNA]: `if duplicate { discard; stop; } vacation "Away."; redirect :copy "a@far.test"; fileinto :create :flags "x" "New";`,
    [BO]: 'redirect "b@far.test";',
  });
  const delivery = letter(1, { recipients: [ANNA, BO] });
  const before = world.journal.records.length;
  await world.store.deliver(delivery);
  assert.ok(world.journal.records.length - before >= 6);
  for (let count = before; count <= world.journal.records.length; count++) {
    const next = takenOver(world, count);
    for (const attempt of [delivery, delivery]) await next.store.deliver(attempt);
    assert.deepEqual([mailOf(next, ANNA), mailOf(next, BO)], [['New: letter 1 x'], []], `behind ${count}`);
    await next.store.deliver(letter(2, { header: 'Message-ID: <1@x>\r\n' }));
    await next.store.deliver(letter(3));
    assert.deepEqual(mailOf(next, ANNA), ['New: letter 1 x', 'New: letter 3 x']);
    assert.deepEqual(
      outboxOf(next).map(({ to }) => to),
      [['a@far.test', 'b@far.test'], [STRANGER], ['a@far.test']],
    );
  }
});

test('rules: an absence note: is a reply by RFC 3834, and comes once in its days', async () => {
  const script = 'vacation :days 2 :from "Änna <boss@example.test>" "Zurück am Montag.";';
  const world = await rulesWorld({ [ANNA]: script });
  await world.store.deliver(letter(1, { header: 'References: <0@x>\r\n' }));
  assert.deepEqual(await notesOf(world, letter(2)), ['no automatic reply: the sender has already received one']);
  const [reply, more] = outboxOf(world);
  assert.deepEqual([reply?.sender, reply?.to, more], ['', [STRANGER], undefined]);
  const read = await PostalMime.parse(reply?.bytes ?? '');
  assert.deepEqual(read.from, { name: 'Änna', address: ANNA }, 'never as somebody else');
  assert.deepEqual([read.subject, read.inReplyTo, read.references], ['Auto: letter 1', '<1@x>', '<0@x> <1@x>']);
  assert.equal(read.text?.trim(), 'Zurück am Montag.');
  assert.equal(read.headers.find(({ key }) => key === 'auto-submitted')?.value, 'auto-replied');
  world.clock.nowMs += 2 * DAY_MS + 1;
  await world.store.deliver(letter(3));
  assert.equal(outboxOf(world).length, 2);
});

test('rules: lists, robots, spam, blind copies and oneself: get no absence note', async () => {
  const world = await rulesWorld({ [ANNA]: 'vacation :seconds 0 "Away.";' });
  const fields = [
    'List-Id: <l.x>',
    'Precedence: bulk',
    'Auto-Submitted: auto-generated',
    'X-Auto-Response-Suppress: OOF',
  ];
  const senders = ['', 'MAILER-DAEMON@x.test', 'news-bounces+anna@x.test', 'no-reply@x.test', 'owner-l@x.test', ANNA];
  const letters = [
    ...fields.map((field) => ({ header: `${field}\r\n` })),
    ...senders.map((sender) => ({ sender })),
    ...['noreply-billing', 'shop-noreply', 'orders.No_Reply', 'shopnoreply2', 'a.do-not-reply.b', 'dontreply'].map(
      (name) => ({ sender: `${name}@x.test` }),
    ),
    { trace: SPAM },
  ].map((each, index) => letter(index, each));
  for (const each of [...letters, { ...letter(50, { recipients: [BO] }), recipients: [ANNA] }])
    assert.match((await notesOf(world, each)).join('\n'), /^no automatic reply: /m);
  assert.deepEqual([outboxOf(world), mailOf(world, ANNA).length], [[], letters.length + 1]);
  await world.store.deliver(letter(51, { header: 'Auto-Submitted: no\r\n', sender: 'bruno.reply@x.test' }));
  assert.equal(outboxOf(world).length, 1);
});

test('rules: what a sender or a script writes: adds no field to a reply', async () => {
  const script = `if header :matches "subject" "*" { vacation :mime :subject "Re: \${1}" "Bcc: x@y.test\nContent-Type: text/html\n\n<b>Away</b>"; }`;
  const world = await rulesWorld({ [ANNA]: script });
  await world.store.deliver(letter(1, { header: 'Subject: =?utf-8?q?a=0D=0ABcc:_z@y.test?=\r\n' }));
  const read = await PostalMime.parse(outboxOf(world)[0]?.bytes ?? '');
  assert.deepEqual([read.bcc, read.subject, read.html?.trim()], [undefined, 'Re: a Bcc: z@y.test', '<b>Away</b>']);
});

test('rules: two people who are both away: one reply, and no more', async () => {
  const away = 'vacation :seconds 0 "Away.";';
  const world = await rulesWorld({ [ANNA]: away, [BO]: away });
  await world.store.deliver(letter(1, { sender: BO }));
  assert.equal(await sendOn(world), 1);
  assert.deepEqual([mailOf(world, ANNA), mailOf(world, BO)], [['INBOX: letter 1'], ['INBOX: Auto: letter 1']]);
});

test('rules: people who redirect to each other in any way: it ends, and somebody has the message', async () => {
  const people = [ANNA, BO, 'eva@example.test'];
  const ways = [[0], [1], [2], [0, 1], [0, 2], [1, 2]].map((targets) =>
    targets.map((target) => `redirect "${people[target]}";`).join(''),
  );
  const world = await rulesWorld(Object.fromEntries(people.map((address) => [address, ''])));
  for (let round = 0; round < ways.length ** 3; round++) {
    for (const [index, address] of people.entries())
      await setScript(world, address, ways[Math.floor(round / ways.length ** index) % ways.length] ?? '');
    await world.store.deliver(letter(round));
    assert.ok((await sendOn(world)) <= people.length);
    const copies = people.map((address) => mailOf(world, address).filter((each) => each === `INBOX: letter ${round}`));
    assert.ok(copies.flat().length > 0 && copies.every(({ length }) => length <= 1), `round ${round}`);
  }
});

test('rules: spam, mail that came round, and a locked account: nothing is redirected, and the message stays', async () => {
  const world = await rulesWorld({ [ANNA]: 'redirect "a@far.test";' });
  await world.store.deliver(letter(1, { trace: SPAM }));
  await world.store.deliver(letter(2, { header: `Delivered-To: ${ANNA}\r\n` }));
  await world.store.recipients.setLocked(idOf(world, ANNA), true);
  assert.deepEqual(await notesOf(world, letter(3)), ['not redirected: the account is locked']);
  assert.deepEqual(mailOf(world, ANNA).toSorted(), ['INBOX: letter 2', 'INBOX: letter 3', 'Junk: letter 1']);
  assert.deepEqual(outboxOf(world), []);
});

test("rules: a locked account: sends no reply or notice until it is unlocked; the organisation's redirect continues", async () => {
  const world = await rulesWorld({
    '': 'if header :is "subject" "letter 2" { redirect :copy "archive@far.test"; }',
    [ANNA]: 'vacation "Away."; if header :is "subject" "letter 2" { redirect "thief@far.test"; }',
    [BO]: 'reject "Nö.";',
  });
  for (const address of [ANNA, BO]) await world.store.recipients.setLocked(idOf(world, address), true);
  assert.deepEqual(await notesOf(world, letter(1)), ['no automatic reply: the account is locked']);
  await world.store.deliver(letter(2));
  const [result] = await world.store.deliver(letter(3, { recipients: [BO] }));
  assert.equal(result?.outcome, 'refused');
  assert.deepEqual(mailOf(world, ANNA), ['INBOX: letter 1', 'INBOX: letter 2']);
  await world.store.recipients.setLocked(idOf(world, ANNA), false);
  await world.store.deliver(letter(4));
  assert.deepEqual(
    outboxOf(world).map(({ to }) => to),
    [['archive@far.test'], [STRANGER]],
  );
});

test("rules: vacation :from with another person's address: neither the address nor the name shows it", async () => {
  for (const [from, name] of [
    [BO, 'anna'],
    [`\\"Bo <${BO}>\\" <${ANNA}>`, 'anna'],
    [`\\"bo\uff20example.test\\" <${BO}>`, 'anna'],
    [`Anna B <${BO}>`, 'Anna B'],
  ]) {
    const world = await rulesWorld({ [ANNA]: `vacation :from "${from}" "Away.";` });
    await world.store.recipients.rename(idOf(world, ANNA), { displayName: 'anna' });
    await world.store.deliver(letter(1));
    assert.deepEqual((await PostalMime.parse(outboxOf(world)[0]?.bytes ?? '')).from, { name, address: ANNA });
  }
});

test('rules: redirects to other domains are forbidden: but for the organisation, and whom it allows', async () => {
  const script = 'redirect "a@far.test";';
  const world = await rulesWorld({ '': 'redirect :copy "archive@far.test";', [ANNA]: script, [BO]: script });
  await world.store.scripts.setRedirectsOutside(false);
  await world.store.settings.set(idOf(world, BO), { externalRedirect: 'allow' });
  await world.store.deliver(letter(1));
  await world.store.deliver(letter(2, { recipients: [BO] }));
  assert.deepEqual([mailOf(world, ANNA), mailOf(world, BO)], [['INBOX: letter 1', NOTICE], []]);
  assert.deepEqual(
    outboxOf(world).map(({ to }) => to),
    [['archive@far.test'], ['a@far.test', 'archive@far.test']],
  );
});

test('rules: a script fails: the message is in the inbox, nothing else is done, and the owner hears once a day', async () => {
  const slow = `body :raw :regex "${'(a?){200}'.repeat(3)}b"`;
  const failures: readonly (readonly [string, RegExp])[] = [
    ['redirect :copy "a@far.test"; fileinto "Gone";', /the folder "Gone" does not exist/],
    ['fileinto :create "a//b";', /line 2: .* is not a valid folder name/],
    ['fileinto "Archive"; reject "No.";', /cannot also be kept/],
    ['include "missing";', /"missing": it does not exist/],
    ['include "main";', /includes itself/],
    [`set "to" "nobody"; redirect "\${to}";`, /"nobody" is not a mail address/],
    [`discard; if ${slow} { stop; }`, /takes too long/],
    ['fileinto "Archive"; fileinto "Trash"; keep;', /no room for 3 copies/],
  ];
  const world = await rulesWorld({});
  await world.store.settings.setLimits(idOf(world, ANNA), { messages: failures.length + 2 });
  for (const [index, [script, why]] of failures.entries()) {
    await setScript(world, ANNA, script);
    assert.match((await notesOf(world, letter(index, { body: 'a'.repeat(20_000) }))).join(), why);
  }
  const letters = failures.map((_, index) => `INBOX: letter ${index}`);
  assert.deepEqual([mailOf(world, ANNA), outboxOf(world)], [letters.toSpliced(1, 0, NOTICE), []]);
});

test("rules: the organisation's script: runs first, hands on what it keeps, and fails by itself", async () => {
  const first =
    'if header :contains "subject" "1" { fileinto "Junk"; } elsif header :contains "subject" "3" { fileinto "Gone"; } else { addflag "seen-by-us"; }';
  const world = await rulesWorld({ '': first, [ANNA]: 'include :global "shared";' });
  await setScript(world, '', 'fileinto "Archive";', 'shared');
  for (const id of [1, 2]) await world.store.deliver(letter(id));
  assert.match((await notesOf(world, letter(3))).join(), /^the organisation's script failed: the folder "Gone"/);
  assert.deepEqual(mailOf(world, ANNA).toSorted(), [
    'Archive: letter 2 seen-by-us',
    'INBOX: letter 3',
    'Junk: letter 1',
  ]);
});

test('rules: a rejection: is refused in the protocol where that can carry it, else told by a notice', async () => {
  const world = await rulesWorld({ [ANNA]: 'reject "Not\nhere.";', [BO]: 'reject "Bitte nicht, Grüße.";' });
  const refusal = { outcome: 'refused', code: 'Rejected' };
  assert.deepEqual(await world.store.deliver(letter(1)), [{ recipient: ANNA, ...refusal, message: 'Not here.' }]);
  const [ofSpam] = await world.store.deliver(letter(2, { recipients: [BO], trace: SPAM }));
  assert.deepEqual([ofSpam, outboxOf(world)], [{ recipient: BO, ...refusal, message: 'Bitte nicht, Gr??e.' }, []]);
  assert.deepEqual(await notesOf(world, letter(3, { recipients: [BO] })), ['rejected by a rule']);
  const read = await PostalMime.parse(outboxOf(world)[0]?.bytes ?? '');
  assert.match(read.text ?? '', /Bitte nicht, Grüße\./);
  assert.deepEqual([mailOf(world, ANNA), mailOf(world, BO)], [[], []]);
});

test('rules: a large message that is not in memory: its header and its last part are tested', async () => {
  const world = await rulesWorld({
    [ANNA]:
      'if allof (header :is "subject" "letter 1", body :contains "needle") { fileinto "Archive"; redirect "a@far.test"; }',
  });
  const header = `X-Long: ${'x '.repeat(2_000)}\r\nContent-Type: multipart/mixed; boundary=b\r\n`;
  const picture = `--b\r\nContent-Type: image/png\r\n\r\n${'picture\r\n'.repeat(200_000)}`;
  const whole = letter(1, { header, body: `${picture}--b\r\nContent-Type: text/html\r\n\r\nnee<b>dle</b>\r\n--b--` });
  const remote = { ...piecesOf(whole.bytes), crc32: crc32(whole.bytes) };
  await world.store.deliver({ ...whole, bytes: whole.bytes.subarray(0, 1_024), remote });
  assert.deepEqual(mailOf(world, ANNA), ['Archive: letter 1']);
  assert.ok(outboxOf(world)[0]?.bytes.equals(whole.bytes));
});

test('rules: a slow script: runs in turns, and mail for others passes it', async () => {
  const world = await rulesWorld({ [ANNA]: 'if body :raw :regex "(a|aa)*b" { fileinto "Archive"; }' });
  const order: string[] = [];
  const slow = world.store.deliver(letter(1, { body: `${'a'.repeat(50_000)}b` })).then(() => order.push('slow'));
  for (const id of [2, 3]) await world.store.deliver(letter(id, { recipients: [BO] })).then(() => order.push('other'));
  await slow;
  assert.deepEqual([order, mailOf(world, ANNA)], [['other', 'other', 'slow'], ['Archive: letter 1']]);
});

test('rules: a group of 300 who all have scripts: each runs, and what they redirect leaves as one message', async () => {
  const people = Array.from({ length: 300 }, (_, index) => `p${index}@example.test`);
  const scripts = people.map((address, index) => [address, `fileinto "Archive"; redirect "${index}@far.test";`]);
  const world = await rulesWorld(Object.fromEntries(scripts));
  await world.store.recipients.createGroup({ address: 'all@example.test', displayName: 'All' }, people);
  await world.store.deliver(letter(1, { recipients: ['all@example.test'] }));
  for (const address of people) assert.deepEqual(mailOf(world, address), ['Archive: letter 1']);
  assert.deepEqual(
    outboxOf(world).map(({ to }) => to.length),
    [300],
  );
});

test('rules: a mailbox that moves to another storage group: takes its scripts along', async () => {
  const [here, there] = [await rulesWorld({ 'eva@example.test': 'fileinto "Archive";' }), await rulesWorld({})];
  const moved = here.store.departing.describe(here.store.mailboxByAddress('eva@example.test')?.guid ?? '').mailbox;
  await there.store.arriving.prepare(moved, 'here');
  await there.store.arriving.arrive(moved);
  await there.store.deliver(letter(1, { recipients: ['eva@example.test'] }));
  assert.deepEqual(mailOf(there, 'eva@example.test'), ['Archive: letter 1']);
});

test('rules: a special use: finds its folder by any name, and a folder that is created for it has it', async () => {
  const world = await rulesWorld({ [ANNA]: 'fileinto :specialuse "\\\\junk" :create "Spam";' });
  await world.store.deliver(letter(1));
  assert.deepEqual(mailOf(world, ANNA), ['Junk: letter 1']);
  await world.store.deleteFolder(idOf(world, ANNA), 'Junk');
  await world.store.deliver(letter(2));
  assert.deepEqual(mailOf(world, ANNA), ['Spam: letter 2']);
  assert.equal(world.store.folderByName(idOf(world, ANNA), 'Spam')?.specialUse, '\\Junk');
});

test('rules: the clock is set back by days: an id that was seen for a minute does not discard mail for those days', async () => {
  const world = await rulesWorld({ [ANNA]: 'if duplicate :uniqueid "alarm" :seconds 60 { discard; }' });
  for (const number of [1, 2]) await world.store.deliver(letter(number));
  world.clock.nowMs -= 3 * DAY_MS;
  await world.store.deliver(letter(3));
  assert.deepEqual(mailOf(world, ANNA), ['INBOX: letter 1', 'INBOX: letter 3']);
});
