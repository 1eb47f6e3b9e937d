import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseAddresses as list } from './addresses.ts';
import type { Identity } from './draft.ts';
import {
  chooseIdentity,
  parseMailto,
  prefixSubject,
  referencesFor,
  replyRecipients,
  withoutTruncatedText,
} from './replies.ts';

const own = ['me@a', 'alias@a'].map((email) => ({ accountId: 'A', email }) as Identity);
const email = { from: list('al@b'), to: list('ALIAS+shop@a, bo@b'), cc: list('me@a, al@b, cy@b'), replyTo: null };

test('reply: to all: comes from the addressed alias, and omits own addresses', () => {
  assert.equal(chooseIdentity(own, 'A', email), own[1]);
  assert.equal(chooseIdentity(own, 'read-only'), own[0]);
  assert.deepEqual(replyRecipients(email, own, own[0]!, true), { to: list('al@b'), cc: list('bo@b, cy@b') });
});

test('reply: Reply-To, own mail and a contact form: go to the other party', () => {
  const to = (changes: object) => replyRecipients({ ...email, ...changes }, own, own[0]!, false).to;
  assert.deepEqual(to({ replyTo: list('list@b') }), list('list@b'));
  assert.deepEqual(to({ from: list('me@a'), to: list('bo@b') }), list('bo@b'));
  assert.deepEqual(to({ from: list('me@a'), to: list('me@a'), replyTo: list('customer@b') }), list('customer@b'));
});

test('reply: received mail with an own or no author: never goes to the other recipients', () => {
  const to = (changes: object) => replyRecipients({ ...email, ...changes }, own, own[0]!, false).to;
  assert.deepEqual(to({ replyTo: list('me@a') }), list('al@b'));
  assert.deepEqual(to({ from: list('me@a'), replyTo: list('customer@b') }), list('customer@b'));
  assert.deepEqual(to({ from: list('me@a') }), list('me@a'));
  assert.deepEqual(to({ from: null }), []);
});

test('reply: to all, and Reply-To or From also names the user: omits her', () => {
  const all = (changes: object) => replyRecipients({ ...email, ...changes }, own, own[0]!, true);
  assert.deepEqual(all({ replyTo: list('ME@a, al@b, alias+x@a') }), { to: list('al@b'), cc: list('bo@b, cy@b') });
  assert.deepEqual(all({ from: list('me@a, al@b') }).to, list('al@b'));
  assert.deepEqual(all({ from: list('me@a') }), { to: list('bo@b, al@b, cy@b'), cc: [] });
  assert.deepEqual(all({ from: list('me@a'), to: list('me@a'), cc: null }), { to: list('me@a'), cc: [] });
});

const delegated = (accountId: string, email: string, owner: string) =>
  ({ accountId, email, delegation: { accountId: owner, isOnBehalf: false } }) as Identity;
/** The user has full access to B, I and N, only some folders of F, and no right to send for N. */
const assistant = [
  ...own,
  ...['A', 'B'].flatMap((accountId) => ['boss@a', 'ceo@a'].map((email) => delegated(accountId, email, 'B'))),
  ...['A', 'I'].map((accountId) => delegated(accountId, 'info@a', 'I')),
  delegated('A', 'files@a', 'F'),
];

for (const [situation, accountId, [from, to, cc], expected, isOutgoing] of [
  ['the boss wrote, in her own inbox', 'A', ['boss@a', 'bo@b', 'me@a'], 'A me@a > boss@a + bo@b'],
  ['only the boss is named, in her own inbox', 'A', ['al@b', 'ceo@a', 'info@a'], 'A me@a > al@b + ceo@a,info@a'],
  ['a colleague wrote as info, in her own inbox', 'A', ['info@a', 'bo@b', 'alias@a'], 'A alias@a > info@a + bo@b'],
  ['the boss wrote, in info', 'I', ['boss@a', 'bo@b', 'info@a, me@a'], 'I info@a > boss@a + bo@b'],
  ["in the boss's inbox", 'B', ['al@b', 'info@a, ceo@a', 'boss@a, me@a'], 'B ceo@a > al@b + info@a'],
  ["she wrote, in the boss's inbox", 'B', ['me@a', 'bo@b', 'boss@a'], 'B boss@a > me@a + bo@b'],
  ["in the boss's Sent", 'B', ['boss@a', 'bo@b', 'cy@b'], 'B boss@a > bo@b + cy@b', true],
  ['she wrote as the boss, in her own Sent', 'A', ['boss@a', 'bo@b', 'cy@b'], 'A boss@a > bo@b + cy@b', true],
  ["her own draft, in the boss's mailbox", 'B', ['me@a', 'boss@a', ''], 'A me@a > boss@a + ', true],
  ['in a shared folder', 'F', ['al@b', 'files@a', 'boss@a'], 'A files@a > al@b + boss@a'],
  ['in a mailbox that she cannot send for', 'N', ['al@b', 'no@a', 'boss@a'], 'A me@a > al@b + no@a,boss@a'],
] as const)
  test(`reply: to all, by an assistant, ${situation}: is ${expected}`, () => {
    const original = { from: list(from), to: list(to), cc: list(cc), replyTo: null };
    const identity = chooseIdentity(assistant, accountId, original, isOutgoing)!;
    const recipients = Object.values(replyRecipients(original, assistant, identity, true));
    const printed = recipients.map((each) => each.map(({ email }) => email).join()).join(' + ');
    assert.equal(`${identity.accountId} ${identity.email} > ${printed}`, expected);
  });

test('quoting: a truncated text: is omitted from a reply, and cannot be forwarded or edited', () => {
  const text = (isTruncated: boolean) => ({ bodyValues: { 1: { value: 'Start', isTruncated } } });
  assert.deepEqual(withoutTruncatedText(text(false), false), text(false));
  assert.deepEqual(withoutTruncatedText(text(true), true), { bodyValues: {} });
  assert.equal(withoutTruncatedText(text(true), false), undefined);
});

test('reply: a long conversation: keeps one prefix, and the root and end of its references', () => {
  assert.equal(prefixSubject('Re', 'AW: RE[2]: Fwd: Plan'), 'Re: Fwd: Plan');
  const references = Array.from({ length: 50 }, (_, index) => `${index}`);
  assert.deepEqual(referencesFor({ references, inReplyTo: null, messageId: ['m'] }), [
    '0',
    ...references.slice(32),
    'm',
  ]);
  assert.deepEqual(referencesFor({ references: null, inReplyTo: ['p'], messageId: ['m'] }), ['p', 'm']);
});

test('mailto: plus signs, broken escapes and foreign fields: only visible fields are taken', () => {
  const parsed = parseMailto('MAILTO:a+b@c,d@e?Subject=1+1%20%zz?&to=f@g&bcc=h@i&attach=/x&from=j@k&body=%C3%A4%0A');
  assert.deepEqual(parsed, { to: list('a+b@c d@e f@g'), cc: [], bcc: list('h@i'), subject: '1+1 %zz?', body: 'ä\n' });
});
