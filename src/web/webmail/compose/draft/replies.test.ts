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
  assert.deepEqual(replyRecipients(email, own, true), { to: list('al@b'), cc: list('bo@b, cy@b') });
});

test('reply: Reply-To, own mail and a contact form: go to the other party', () => {
  const to = (changes: object) => replyRecipients({ ...email, ...changes }, own, false).to;
  assert.deepEqual(to({ replyTo: list('list@b') }), list('list@b'));
  assert.deepEqual(to({ from: list('me@a'), to: list('bo@b') }), list('bo@b'));
  assert.deepEqual(to({ from: list('me@a'), to: list('me@a'), replyTo: list('customer@b') }), list('customer@b'));
});

test('reply: received mail with an own or no author: never goes to the other recipients', () => {
  const to = (changes: object) => replyRecipients({ ...email, ...changes }, own, false).to;
  assert.deepEqual(to({ replyTo: list('me@a') }), list('al@b'));
  assert.deepEqual(to({ from: list('me@a'), replyTo: list('customer@b') }), list('customer@b'));
  assert.deepEqual(to({ from: list('me@a') }), list('me@a'));
  assert.deepEqual(to({ from: null }), []);
});

test('reply: to all, and Reply-To or From also names the user: omits her', () => {
  const all = (changes: object) => replyRecipients({ ...email, ...changes }, own, true);
  assert.deepEqual(all({ replyTo: list('ME@a, al@b, alias+x@a') }), { to: list('al@b'), cc: list('bo@b, cy@b') });
  assert.deepEqual(all({ from: list('me@a, al@b') }).to, list('al@b'));
  assert.deepEqual(all({ from: list('me@a') }), { to: list('bo@b, al@b, cy@b'), cc: [] });
  assert.deepEqual(all({ from: list('me@a'), to: list('me@a'), cc: null }), { to: list('me@a'), cc: [] });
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
