/** A contact as the page edits it. */
import type { OutputOf } from '../../self-service/server.ts';
import { isValidAddress } from '../compose/draft/addresses.ts';

export type Contact = OutputOf<'contact'>['contact'];
export type TextName = { [Name in keyof Contact]: Contact[Name] extends string ? Name : never }[keyof Contact];

export const EMPTY_CONTACT: Contact = {
  fullName: '',
  prefix: '',
  givenName: '',
  middleName: '',
  familyName: '',
  suffix: '',
  nickname: '',
  organisation: '',
  department: '',
  title: '',
  birthday: '',
  url: '',
  note: '',
  emails: [],
  phones: [],
  addresses: [],
};

/** Reads the name as "Berg, Anna" or "Anna Berg". */
export function contactFrom(name: string | null, email: string): Contact {
  const fullName = name === null || name === email ? '' : name.trim();
  const [comma, blank] = [fullName.indexOf(', '), fullName.lastIndexOf(' ')];
  const [givenName, familyName] =
    comma >= 0
      ? [fullName.slice(comma + 2), fullName.slice(0, comma)]
      : [fullName.slice(0, Math.max(0, blank)), fullName.slice(blank + 1)];
  return { ...EMPTY_CONTACT, givenName, familyName, emails: [{ type: 'other', value: email }] };
}

/** An entry of the global address list. */
export function colleagueFrom({ label, emails: [email = ''], profile = {} }: OutputOf<'contacts'>['rows'][number]) {
  const { company: organisation = '', department = '', title = '' } = profile;
  const numbers = { work: profile.phone, mobile: profile.mobilePhone, home: profile.homePhone, fax: profile.fax };
  const phones = Object.entries(numbers).flatMap(([type, value]) => (value ? { type, value } : []));
  return { ...contactFrom(label, email), organisation, department, title, phones } as Contact;
}

/** The display name follows the names that it derives from, unless the user has given it another form. */
export function withText(contact: Contact, name: TextName, text: string): Contact {
  const changed = { ...contact, [name]: text };
  const derived = (each: Contact): string[] => {
    const { prefix, givenName, middleName, familyName, suffix, organisation, emails } = each;
    const names = [givenName, middleName, familyName];
    const forms = [names, [prefix, ...names, suffix]].map((parts) => parts.filter(Boolean).join(' '));
    return [...forms, [familyName, givenName].filter(Boolean).join(', ')].map(
      (form) => form || organisation || (emails[0]?.value ?? ''),
    );
  };
  const form = name === 'fullName' || contact.fullName === '' ? -1 : derived(contact).indexOf(contact.fullName);
  return form < 0 ? changed : { ...changed, fullName: derived(changed)[form]! };
}

/** The first email address that the user has typed and that is none. Those of other programs may stay. */
export function newInvalidEmail(base: Contact, { emails }: Contact): string | undefined {
  const typed = emails.filter(({ value }) => !base.emails.some((each) => each.value === value));
  return typed.map(({ value }) => value.trim()).find((email) => email !== '' && !isValidAddress({ name: null, email }));
}
