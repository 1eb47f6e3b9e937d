/** The decisions of the contact form. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { contactFrom, EMPTY_CONTACT, newInvalidEmail, withText } from './contact.ts';

const entries = (...values: string[]) => values.map((value) => ({ type: 'work' as const, value }));

test('contact form: a name is edited: the display name follows, unless it has a form of its own', () => {
  const renamed = (fullName: string): string =>
    withText({ ...EMPTY_CONTACT, prefix: 'Dr', givenName: 'Anna', familyName: 'Berg', fullName }, 'familyName', 'Lund')
      .fullName;
  assert.deepEqual(['Anna Berg', 'Dr Anna Berg', 'Berg, Anna', 'Mum', ''].map(renamed), [
    'Anna Lund',
    'Dr Anna Lund',
    'Lund, Anna',
    'Mum',
    '',
  ]);
  const firm = { ...EMPTY_CONTACT, fullName: 'Acme', organisation: 'Acme' };
  assert.equal(withText(firm, 'organisation', 'Apex').fullName, 'Apex');
});

test("contact form: a sender's name: is split into its parts", () => {
  const parts = (name: string | null): string => {
    const { givenName, familyName } = contactFrom(name, 'a@b.test');
    return `${givenName}|${familyName}`;
  };
  assert.deepEqual(['Anna M. Berg', 'Berg, Anna', 'Acme', 'a@b.test', null].map(parts), [
    'Anna M.|Berg',
    'Anna|Berg',
    '|Acme',
    '|',
    '|',
  ]);
});

test('contact form: an email address that is none: is refused if the user has typed it', () => {
  const having = (...values: string[]) => ({ ...EMPTY_CONTACT, emails: entries(...values) });
  assert.equal(newInvalidEmail(having('imported'), having('imported', ' jo@a.test ', '')), undefined);
  for (const text of ['not an address', 'jo@', 'jo@a.test, al@a.test'])
    assert.equal(newInvalidEmail(having(), having('jo@a.test', text)), text);
});
