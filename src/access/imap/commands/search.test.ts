import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { Client, literal, makeWorld } from '../testing/imap-world.ts';

/** How often a text of more than `length` characters is brought into the form that texts are compared in. */
function countFoldings(t: TestContext, length: number): () => number {
  const { mock } = t.mock.method(String.prototype, 'toLowerCase');
  return () => mock.calls.filter((call) => String(call.this).length > length).length;
}

test('search: many words in one long message: its text is made ready once, not for each of them', async (t) => {
  const client = new Client(await makeWorld());
  const text = 'nobody is awake to see it\r\n'.repeat(10_000);
  await client.say('a SELECT INBOX', `b APPEND INBOX ${literal(`Subject: long\r\n\r\n${text}`)}`);
  const foldings = countFoldings(t, text.length / 2);
  const words = Array.from({ length: 75 }, (_, index) => `NOT BODY "word${index}"`);
  assert.match(await client.say(`c SEARCH BODY "is awake" ${words.join(' ')}`), /^\* SEARCH 1\n/);
  assert.equal(foldings(), 1);
  const others = 'UNSEEN UID 1 LARGER 1000 SMALLER 99999999 SINCE 1-Jan-2020 KEYWORD a';
  await client.say('d STORE 1 +FLAGS.SILENT (a)');
  assert.match(await client.say(`e SEARCH ${others} SUBJECT long BODY "is awake"`), /^\* SEARCH 1\n/);
  assert.match(await client.say('f SEARCH SEEN BODY "is awake"'), /^\* SEARCH\n/);
});

test('search: addresses in old or quoted forms: found as ENVELOPE shows them, and as they are written', async () => {
  const client = new Client(await makeWorld());
  const forms = [
    '<petra.m(accounts)@supplier.test>',
    'petra . m @ supplier . test',
    'petra(a).(b)m@(c)supplier.test',
    '"petra.m"@supplier.test',
    '<@relay.test:petra.m@\r\n supplier.test>',
    'team: =?utf-8?q?M=2C_=28Petra?= <petra.m (x) @supplier.test>;',
  ];
  await client.say('a SELECT INBOX');
  for (const form of forms) {
    const header = ['From', 'To', 'Cc', 'Bcc'].map((name) => `${name}: ${form}\r\n`).join('');
    await client.say(`a APPEND INBOX ${literal(`${header}\r\nx`)}`);
    assert.match(await client.say('a FETCH * ENVELOPE'), /"petra.m" "supplier.test"/, form);
  }
  const found = async (key: string) => /^\* SEARCH ?(.*)/.exec(await client.say(`a SEARCH ${key}`))?.[1];
  for (const key of ['FROM', 'TO', 'CC', 'BCC'])
    assert.equal(await found(`${key} petra.m@supplier.test`), '1 2 3 4 5 6');
  assert.equal(await found('FROM "M, (Petra <petra.m@"'), '6');
  assert.equal(await found('FROM "(accounts)@"'), '1');
  assert.equal(await found('HEADER FROM petra.m@supplier.test'), '');
});

test('search: RETURN with MODSEQ: the highest of the messages that are returned', async () => {
  const client = new Client(await makeWorld());
  await client.say(`a APPEND INBOX ${literal('x')} ${literal('y')} ${literal('z')}`, 'a SELECT INBOX (CONDSTORE)');
  const modseqs: (string | undefined)[] = [];
  for (const number of [3, 1, 2])
    modseqs[number] = /MODSEQ \((\d+)/.exec(await client.say(`a STORE ${number} FLAGS \\Seen`))?.[1];
  const wanted = { MIN: 1, MAX: 3, 'MIN MAX': 1, 'MIN COUNT': 2, 'MAX ALL': 2, '': 2 };
  for (const [options, number] of Object.entries(wanted))
    assert.match(await client.say(`a SEARCH RETURN (${options}) MODSEQ 1`), new RegExp(` MODSEQ ${modseqs[number]}\n`));
  assert.doesNotMatch(await client.say('a SEARCH RETURN (MIN) MODSEQ 1 DRAFT'), /MODSEQ/);
});

test('search: flags alone, in memory: the same messages as row by row, without those that somebody removed', async () => {
  const world = await makeWorld();
  const [client, other] = [new Client(world), new Client(world)];
  await client.say(`a APPEND INBOX ${Array.from({ length: 600 }, () => literal('x')).join(' ')}`, 'b SELECT INBOX');
  await client.say('c STORE 2:300,500 +FLAGS.SILENT (\\Seen)', 'd STORE 100:400 +FLAGS.SILENT (\\Flagged)');
  await other.say('a SELECT INBOX', 'b STORE 1,250,599 +FLAGS.SILENT (\\Deleted)', 'c EXPUNGE');
  const keys = [
    'UNSEEN',
    'SEEN FLAGGED',
    'OR UNSEEN NOT FLAGGED',
    '3:590 UNSEEN',
    'UID 5,290:310,600 SEEN',
    'NOT 1:9 SEEN',
  ];
  for (const command of ['SEARCH', 'UID SEARCH']) {
    for (const key of keys) {
      const found = await client.say(`e ${command} ${key}`);
      // This one takes a look at each row.
      assert.equal(found, await client.say(`e ${command} ${key} LARGER 0`), key);
      assert.match(found, /^\* SEARCH \d/);
    }
    // Now it is told what was removed.
    await client.say('f NOOP');
  }
});
