/** The list of people for New-Mailbox -FromCsv. */
import { canonicalAddress } from '../mail/address.ts';
import { readTable, refuseList, type TableRow } from './csv-table.ts';
import { adminLimits } from './limits.ts';
import { quoted } from './objects.ts';
import { lineOfText, mailAddress, plainAddress } from './schemas.ts';

export interface ListedPerson {
  readonly line: number;
  readonly address: string;
  readonly displayName: string;
  /** Undefined: nobody can log in yet. */
  readonly password: string | undefined;
  readonly others: readonly string[];
  readonly storageGroup: string | undefined;
}

export interface PeopleList {
  readonly people: readonly ListedPerson[];
  /** Columns that mean nothing here, as they are called. */
  readonly unused: readonly string[];
}

export const ADDRESS_NAMES: readonly string[] = [
  'identity',
  'primarysmtpaddress',
  'emailaddress',
  'email',
  'mailaddress',
  'mail',
  'userprincipalname',
];

const COLUMNS = {
  address: ADDRESS_NAMES,
  displayName: ['displayname', 'fullname', 'name'],
  firstName: ['firstname', 'givenname'],
  lastName: ['lastname', 'surname', 'familyname'],
  password: ['password'],
  others: ['emailaddresses', 'otheraddresses', 'proxyaddresses', 'aliases'],
  storageGroup: ['storagegroup'],
} as const;

const names = lineOfText(adminLimits.nameCharacters);
const passwords = lineOfText(adminLimits.passwordCharacters);

/** Problem('ListInvalid') */
export function readPeopleList(text: string): PeopleList {
  const { rows, unused } = readTable(text, COLUMNS, 'EmailAddress;DisplayName;Password');
  const faults: string[] = [];
  const people = rows.map((row) => {
    const person = personIn(row);
    const fault = faultOf(person) ?? row.fault;
    if (fault !== undefined) faults.push(`line ${row.line}: ${fault}`);
    return person;
  });
  if (faults.length === 0) faults.push(...namedTwice(people));
  if (people.length === 0) faults.push('nobody is in it');
  refusePeople(faults);
  return { people, unused };
}

/** Does nothing when there are none. Problem('ListInvalid') */
export function refusePeople(faults: readonly string[]): void {
  refuseList('make the mailboxes of the list', faults);
}

function personIn({ line, cell, exact }: TableRow<keyof typeof COLUMNS>): ListedPerson {
  const address = plainAddress(cell('address'));
  return {
    line,
    address,
    displayName: cell('displayName') || `${cell('firstName')} ${cell('lastName')}`.trim(),
    password: exact('password') || undefined,
    others: othersIn(cell('others'), address),
    storageGroup: cell('storageGroup') || undefined,
  };
}

/** Exchange's lists have the first address among them. */
function othersIn(text: string, address: string): readonly string[] {
  const all = text.split(/[;,\s]+/).filter((each) => each !== '');
  return all.map(plainAddress).filter((each) => canonicalAddress(each) !== canonicalAddress(address));
}

function faultOf({ address, displayName, password = '', others }: ListedPerson): string | undefined {
  const wrong = [address, ...others].map(addressFault).find((fault) => fault !== undefined);
  if (wrong !== undefined) return wrong;
  if (!names.safeParse(displayName).success) return 'the name is too long, or has characters in it that cannot be seen';
  return passwords.safeParse(password).success
    ? undefined
    : 'the password is too long, or has characters in it that cannot be seen';
}

export function addressFault(address: string): string | undefined {
  if (address === '') return 'the mail address is missing';
  return mailAddress.safeParse(address).success ? undefined : `${quoted(address)} is no mail address`;
}

function namedTwice(people: readonly ListedPerson[]): readonly string[] {
  const lines = new Map<string, number>();
  return people.flatMap(({ line, address, others }) =>
    [address, ...others].flatMap((each) => {
      const key = canonicalAddress(each);
      const first = lines.get(key);
      lines.set(key, first ?? line);
      return first === undefined ? [] : `line ${line}: ${each} stands in line ${first} already`;
    }),
  );
}
