/**
 * SORT and THREAD beside Dovecot: the same mail, the same commands, the same answers. Where we differ on purpose
 * (docs/reference/imap.md), a folder of its own shows both answers, and such mail is left out of the corpus.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { Client, literal, makeWorld } from '../../src/access/imap/testing/imap-world.ts';
import { SeededRandom } from '../../src/base/random.ts';
import { formatInternalDate } from '../../src/mail/internal-date.ts';
import { corpusMails } from '../../src/mail/testing/corpus.ts';
import { startDovecot } from '../support/dovecot.ts';
import { ImapClient } from '../support/imap-client.ts';
import { SEED } from '../support/seed.ts';

const USER = 'anna@example.test';
const KEYS = ['ARRIVAL', 'CC', 'DATE', 'FROM', 'SIZE', 'SUBJECT', 'TO', 'DISPLAYFROM', 'DISPLAYTO'];
const COMMANDS = [
  'SORT (SUBJECT) UTF-8 LARGER 4000',
  ...KEYS.flatMap((key) => [`SORT (${key}) UTF-8 ALL`, `UID SORT (REVERSE ${key}) UTF-8 ALL`]),
  'SORT (FROM REVERSE SUBJECT DATE) US-ASCII 3:*',
  'SORT RETURN (MIN MAX ALL COUNT) (REVERSE DATE) UTF-8 2:*',
  ...['REFERENCES', 'ORDEREDSUBJECT'].flatMap((way) => [
    `THREAD ${way} UTF-8 ALL`,
    `UID THREAD ${way} UTF-8 NOT 1,4,9:30`,
    `THREAD ${way} UTF-8 DRAFT`,
  ]),
];

/** With many ties, and not in the order of the folder. */
const arrivalMs = (index: number): number => Date.UTC(2002, 8, 1) + ((index * 37) % 101) * 3_600_000;
const mail = (...fields: readonly string[]): Buffer => Buffer.from(`${fields.join('\r\n')}\r\n\r\ntext\r\n`);
const withField = (name: string, values: readonly string[]): Buffer[] => values.map((each) => mail(`${name}: ${each}`));

const SUBJECTS = [
  ['plan', 'Re: plan', 'RE:Plan', 're[2]: plan', 'Re [2] : plan', 'Fw: Fwd: plan', 'plan (fwd)', 'plan (FWD) (fwd) '],
  ['[list] plan', '[list] Re: [list] plan', '[a][b] plan', '[list]', '[a] [b]', '[fwd: plan]', '[Fwd: Re: plan (fwd)]'],
  ['[fwd: [fwd: plan]]', '[fwd: plan', 'Re: [fwd: plan] x', '[a [b] plan', 'Re', 'Re:', '', '(fwd)', 'Reply: plan'],
  ['AW: plan', 'plan  b', 'plan\tb', 'plan\r\n b', 'plan_', 'plan[', 'planz', 'PLANA', '=?utf-8?q?Re=3A_plan?='],
  ['=?iso-8859-1?q?=C4rger?=', 'ärger', 'a\u0308rger', 'Arger', 'Azur', 'Straße', 'STRASSE', 'Ωmega', 'ωMEGA'],
  ['Привет', 'пРИВЕТ', '会議', '😀', '\uff50lan', 'RE\u00a0: plan', '\ufb01n', 'fin', 'ıi', 'İ', '\ufffd', '한국'],
].flat();
const ADDRESSES = [
  ['bo@z.test', 'BO@a.test', '"Zed, A" <al@b.test>', 'Anna <zed@b.test>, al@b.test', '"b o"@c.test', '"" <cy@d.test>'],
  ['team: zed@b.test;', 'undisclosed-recipients:;', '=?utf-8?q?=C3=84nne?= <x@y.test>', 'Ärmel <y@y.test>', ''],
  ['dan@e.test (Carl)', '<@relay.test:eve@f.test>', '=?utf-8?q??= <fay@g.test>', 'a_b@h.test', 'aab@h.test'],
].flat();
const DATES = [
  ['31 Dec 2000 16:01:33 -0800', 'Mon, 1 Jan 2001 00:01:33 +0000', '1 Jan 2001 00:01:32 GMT', '1 Jan 01 00:01 +0000'],
  ['31 Dec 2000 19:01:34 EST', '1 Jan 99 10:00:00 +0100', '1 Jan 2001 00:01:31 (a comment) +0000', 'tomorrow', ''],
  ['1 Jan 2001 00:01:35', '1 Jan 2037 00:00:00 +0000', '1 Jan 2001', '32 Jan 2001 00:00:00 +0000'],
].flat();
const IDS = [
  mail('Message-ID: <"one"@x.test>'),
  mail('Message-ID: <two@x.test>', 'References: <one@x.test>'),
  mail('Message-ID: <three@x.test>', 'In-Reply-To: your mail <two@x.test> from <one@x.test>'),
  mail('References: nothing', 'In-Reply-To: <three@x.test>'),
  mail('References: <one@x.test>\r\n <two@\r\n x.test>', 'In-Reply-To: <three@x.test>'),
  mail('References: <ONE@x.test>'),
  mail('Message-ID: <no-at>'),
  mail('References: <no-at>'),
  mail('Message-ID: <self@x.test>', 'References: <self@x.test>'),
  mail('References: <one@x.test>,<two@x.test>'),
];

/** Few ids and subjects for many messages: loops, ids that come twice, parents that contradict or are missing. */
function tangled(random: SeededRandom, count: number): Buffer[] {
  const id = (): string => `<${random.below(2 * count)}@x.test>`;
  return Array.from({ length: count }, () =>
    mail(
      `Date: 1 Jan 2020 10:${10 + random.below(50)}:00 +0000`,
      `Subject: ${['', 'Re: '][random.below(2)]}${random.below(9) === 0 ? '' : `topic ${random.below(count / 4)}`}`,
      `Message-ID: ${id()}`,
      `References: ${Array.from({ length: random.below(4) }, id).join(' ')}`,
    ),
  );
}

const farReferences = Array.from({ length: 40 }, (_, index) => `<${index}@x.test>`).join('\r\n ');

/** Each is a row in docs/reference/imap.md. */
const DIFFERENCES = [
  {
    messages: withField('Date', [
      '1 Jan 2002 10:00:00 +0000',
      '10 Jun 0101 11:29:05 +0100',
      '27 May 2001 10:28:3 +0200',
    ]),
    command: 'SORT (DATE)',
    answers: ['3 2 1', '1 2 3'],
  },
  {
    messages: [Buffer.from('Subject: \xe4rger\r\n\r\ntext\r\n', 'latin1'), mail('Subject: plan')],
    command: 'SORT (SUBJECT)',
    answers: ['1 2', '2 1'],
  },
  {
    messages: withField('From', ['Anna <a@x.test>', '" Bo" <b@x.test>', '" " <c@x.test>']),
    command: 'SORT (DISPLAYFROM)',
    answers: ['1 2 3', '3 2 1'],
  },
  {
    messages: withField('Subject', [`${'x'.repeat(256)}b`, `${'x'.repeat(256)}a`]),
    command: 'SORT (SUBJECT)',
    answers: ['1 2', '2 1'],
  },
  {
    messages: [mail('Message-ID: <5@x.test>'), mail(`References: ${farReferences}`)],
    command: 'THREAD REFERENCES',
    answers: ['(1)(2)', '(1 2)'],
  },
];

/** The first three of them, as they are in the corpus. */
const DIFFERING = /^Date:.*(?: 0\d{3} |:\d )|^(?:Subject|From|To|Cc):.*[\x80-\xff]|^(?:From|To): (?:""? |<.*:;>)/im;

function agreeingFolders(): (readonly [string, readonly Buffer[]])[] {
  const random = new SeededRandom(SEED);
  // Mostly neighbours, since they answer each other.
  const corpus = [...corpusMails()]
    .filter((_, index) => index % 1_000 < 100 || index % 40 === 0)
    .map(({ bytes }) => bytes)
    .filter((bytes) => !DIFFERING.test(bytes.toString('latin1', 0, bytes.indexOf('\r\n\r\n'))));
  assert.ok(corpus.length > 750, `${corpus.length} messages`);
  return [
    ['Corpus', corpus],
    ['Subjects', withField('Subject', SUBJECTS)],
    ['Addresses', ADDRESSES.map((each) => mail(`From: ${each}`, `To: ${each}`, `Cc: ${each}`))],
    ['Dates', withField('Date', DATES)],
    ['Ids', IDS],
    ...[12, 12, 12, 40, 40, 200, 1_000].map((count, index) => [`Tangled${index}`, tangled(random, count)] as const),
  ];
}

interface Servers {
  readonly ours: Client;
  readonly theirs: ImapClient;
}

/** Dovecot has found the messages at its start. */
async function select({ ours, theirs }: Servers, name: string, messages: readonly Buffer[]): Promise<void> {
  await ours.say(`a CREATE ${name}`);
  for (const [index, bytes] of messages.entries())
    await ours.say(`a APPEND ${name} "${formatInternalDate(arrivalMs(index))}" ${literal(bytes.toString('latin1'))}`);
  await Promise.all([ours.say(`a SELECT ${name}`), theirs.ok(`SELECT ${name}`)]);
}

/** Ours and theirs, behind the name of the answer and its tag. */
async function answersTo({ ours, theirs }: Servers, command: string): Promise<string[]> {
  const lines = [(await ours.say(`a ${command}`)).split('\n')[0], (await theirs.ok(command)).untagged.at(-1)?.text];
  return lines.map((line = '') => line.replace(/^\* (?:SORT|THREAD|ESEARCH \(TAG "\w+"\)) ?/, ''));
}

test('SORT and THREAD: real mail and hard cases: the answers of Dovecot, but for the known differences', async (t) => {
  const root = mkdtempSync(join(tmpdir(), 'holdfast-sort-'));
  t.after(() => rmSync(root, { recursive: true, force: true }));
  const agreeing = agreeingFolders();
  const all = [...agreeing, ...DIFFERENCES.map(({ messages }, index) => [`Different${index}`, messages] as const)];
  const factsOf = (index: number) => ({ flags: '', dateMs: arrivalMs(index) });
  const filled = all.map(([name, messages]) => ({ user: USER, folder: `.${name}`, messages, factsOf }));
  const dovecot = await startDovecot(root, [{ user: USER, folder: '', messages: [] }, ...filled]);
  if (dovecot === undefined) return t.skip('needs root and dovecot-imapd');
  const theirs = await ImapClient.open('127.0.0.1', dovecot.imapPort);
  try {
    await theirs.login(USER, dovecot.password);
    const servers = { ours: new Client(await makeWorld()), theirs };
    for (const [name, messages] of agreeing) {
      await select(servers, name, messages);
      for (const command of COMMANDS) {
        const [answer, wanted] = await answersTo(servers, command);
        assert.equal(answer, wanted, `${command} in ${name}, seed ${SEED}`);
      }
    }
    for (const [index, { messages, command, answers }] of DIFFERENCES.entries()) {
      await select(servers, `Different${index}`, messages);
      assert.deepEqual(await answersTo(servers, `${command} UTF-8 ALL`), answers, `difference ${index}`);
    }
  } finally {
    theirs.close();
    await dovecot.stop();
  }
});
