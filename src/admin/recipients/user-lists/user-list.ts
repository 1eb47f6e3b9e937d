/**
 * Reads the user list of New-Mailbox -FromCsv, typed by hand or exported by another system. Irrelevant entries of an
 * export are skipped and reported, so that the file needs no editing.
 */
import { hasLostLetters } from '../../../base/text/file-text.ts';
import { canonicalAddress, canonicalDomain } from '../../../mail/address.ts';
import { columnHolds, type FieldSource } from '../../../mail/passwords/password-field.ts';
import type { ProfileTexts } from '../../../mail/profile.ts';
import { adminLimits } from '../../limits.ts';
import { quoted } from '../../objects.ts';
import { lineOfText, mailAddress } from '../../parameters/schemas.ts';
import { plainAddress } from '../../parameters/text-forms.ts';
import { columnName, groupByReason, readTable, refuseList, type TableRow, type TitledCell } from './csv-table.ts';
import { addressesIn } from './listed-addresses.ts';
import { type ListedPassword, listedPassword } from './listed-password.ts';
import { PROFILE_COLUMNS, profileIn } from './listed-profile.ts';
import { type ListedLimits, limitsIn } from './listed-quota.ts';
import { type ListedRecipient, RECIPIENT_COLUMNS, recipientIn, relations, TRUE } from './listed-recipient.ts';

export interface ListedUser extends ListedPassword, ListedRecipient {
  readonly line: number;
  readonly address: string;
  readonly displayName: string;
  readonly others: readonly string[];
  readonly storageGroup: string | undefined;
  /** If absent, the storage group's defaults apply. */
  readonly limits?: ListedLimits;
  readonly profile?: ProfileTexts;
}

export interface UserList {
  readonly people: readonly ListedUser[];
  /** The titles of the columns that are ignored. */
  readonly unused: readonly string[];
  /** Notes on what else was left out, or was ambiguous. */
  readonly notes: readonly string[];
}

/** These columns look like an address, but need not be the mail address. */
const LOGIN_NAMES = [
  'userprincipalname',
  'benutzerprinzipalname',
  'nomdutilisateurprincipal',
  'username',
  'benutzername',
];

export const ADDRESS_NAMES: readonly string[] = [
  'primarysmtpaddress',
  'emailaddress',
  'email',
  'mailaddress',
  'mail',
  'primaryemail',
  'primaryemailaddress',
  'windowsemailaddress',
  'emailadresse',
  'adresseemail',
  'adressedemessagerie',
  'correoelectrónico',
  ...LOGIN_NAMES,
  'identity',
];

const COLUMNS = {
  address: ADDRESS_NAMES,
  displayName: ['displayname', 'fullname', 'namefullname', 'anzeigename', 'nomcomplet', 'name', 'cn'],
  firstName: ['firstname', 'givenname', 'namegivenname', 'vorname', 'prénom'],
  lastName: ['lastname', 'surname', 'familyname', 'namefamilyname', 'sn', 'nachname', 'nom'],
  password: ['password', 'passwort', 'kennwort', 'motdepasse'],
  hash: ['passwordhash', 'hashedpassword', 'encryptedpassword', 'userpassword', 'crypt', 'hash'],
  scheme: ['passwordscheme', 'passwordhashfunction'],
  others: [
    'emailaddresses',
    'otheraddresses',
    'proxyaddresses',
    'aliases',
    'alias',
    'emailaliases',
    'emailalias',
    'mailalias',
    'mailalternateaddress',
    'zimbramailalias',
    'proxyadressen',
    'aliase',
    'adressesproxy',
  ],
  storage: [
    'prohibitsendreceivequota',
    'quota',
    'mailboxquota',
    'mailquota',
    'storagequota',
    'storagelimit',
    'quotamb',
    'quotagb',
    'quotabytes',
    'zimbramailquota',
    'mdboverhardquotalimit',
    'kontingent',
  ],
  warning: ['issuewarningquota', 'mdbstoragequota'],
  usesDefaults: ['usedatabasequotadefaults', 'mdbusedefaults'],
  storageGroup: ['storagegroup'],
  ...PROFILE_COLUMNS,
  ...RECIPIENT_COLUMNS,
} as const;

type Row = TableRow<keyof typeof COLUMNS>;

/** A directory's export also has accounts without mail. */
const DIRECTORY_COLUMNS = new Set(['samaccountname', 'distinguishedname', 'objectguid', 'proxyaddresses']);
/** Every customer of Microsoft or Google has addresses there, and Active Directory in a domain of its own. */
const PROVIDER_DOMAIN = /\.(onmicrosoft\.com|test-google-a\.com|local)$/i;

/** Windows PowerShell writes ASCII unless it is told otherwise. */
const ENCODING_ADVICE = 'export the list again with -Encoding UTF8';

const names = lineOfText(adminLimits.nameCharacters);
const passwords = lineOfText(adminLimits.passwordCharacters);

/** `defaultScheme` applies to passwords that name no scheme. Problem('ListInvalid') */
export function readUserList(text: string, acceptedDomains: readonly string[] = [], defaultScheme?: string): UserList {
  const { rows, unused, titles } = readTable(text, COLUMNS, 'EmailAddress;DisplayName;Password', [
    'others',
    ...relations,
  ]);
  const isOfDirectory = /^"?#TYPE /.test(text) || titles.some((title) => DIRECTORY_COLUMNS.has(columnName(title)));
  const endsWithAddresses = (COLUMNS.others as readonly string[]).includes(columnName(titles.at(-1) ?? ''));
  const accepted = new Set(acceptedDomains.map(canonicalDomain));
  const holds = columnHolds(rows.map((row) => row.exact('password')));
  const faults: string[] = [];
  const notes: string[] = [];
  const people = rows.flatMap((row) => {
    const note = (what: string): void => void notes.push(`line ${row.line}: ${what}`);
    // Accepts `a; b` without quotes in the last column of a list that is separated by semicolons.
    const goesOn = endsWithAddresses && row.cell('others') !== '' && row.beyond.every((cell) => cell.includes('@'));
    const { address, others } = addressesOf(row, goesOn ? row.beyond : [], accepted, note);
    if ((address === '' && isOfDirectory) || address.includes('#EXT#')) {
      note('left out: a guest, or an account without a mail address');
      return [];
    }
    const recipient = recipientIn(row, note);
    if (recipient === undefined) return [];
    const { kind } = recipient;
    const { limits, fault: quotaFault } = kind === 'group' ? {} : limitsOf(row, note);
    const profile = kind === 'group' ? undefined : profileIn(row, note);
    if (kind && row.cell('password') + row.cell('hash') !== '') note('the password is not used: only users have one');
    const password = kind ? { password: undefined } : passwordOf(row, address, { holds, defaultScheme }, note);
    const optional = { ...recipient, ...password, ...(limits && { limits }), ...(profile && { profile }) };
    const person = { line: row.line, address, others, ...detailsOf(row), ...optional };
    // "Ren?" may be damaged too, but "Questions?" is not.
    if (person.displayName.includes('?'))
      note(
        `the name has a question mark. If it stands for a letter, correct it with Set-Mailbox, and ${ENCODING_ADVICE}`,
      );
    const fault = faultOf(person) ?? (goesOn ? undefined : row.fault) ?? quotaFault;
    if (fault !== undefined) faults.push(`line ${row.line}: ${fault}`);
    return person;
  });
  if (faults.length === 0) faults.push(...namedTwice(people));
  if (people.length === 0) faults.push('it contains no users');
  refuseUserList(faults);
  return { people, unused, notes: groupByReason(notes) };
}

/** Does nothing if there are no faults. Problem('ListInvalid') */
export function refuseUserList(faults: readonly string[]): void {
  refuseList('create the mailboxes of the list', faults);
}

/** Exchange's Identity is a path in the directory, and a user name may be a word: the first address counts. */
export function addressAmong(cells: readonly TitledCell[]): string {
  return plainAddress((cells.find(({ text }) => text.includes('@')) ?? cells[0])?.text ?? '');
}

type Note = (what: string) => void;

function addressesOf(
  row: Row,
  more: readonly string[],
  accepted: ReadonlySet<string>,
  note: Note,
): Pick<ListedUser, 'address' | 'others'> {
  const isLogin = ({ title }: TitledCell): boolean => LOGIN_NAMES.includes(columnName(title));
  const own = row.every('address').filter((cell) => !isLogin(cell));
  const listed = addressesIn([...row.every('others'), ...more.map((text) => ({ title: '', text }))], note);
  const named = addressAmong(own);
  // A user with an empty mail column has no mail, whatever the login name is.
  const login = own.length > 0 && own.every(({ text }) => text === '') ? '' : addressAmong(row.every('address'));
  const address = named.includes('@') ? named : (listed.primary ?? login);
  const others = new Map(listed.all.map((each) => [canonicalAddress(each), each]));
  others.delete(canonicalAddress(address));
  const isOfProvider = (each: string): boolean =>
    PROVIDER_DOMAIN.test(each) && !accepted.has(canonicalDomain(each.slice(each.lastIndexOf('@') + 1)));
  const foreign = [...others.values()].find(isOfProvider);
  if (foreign !== undefined)
    note(`addresses in ${foreign.slice(foreign.lastIndexOf('@') + 1)} are left out: it is not an accepted domain`);
  return { address, others: [...others.values()].filter((each) => !isOfProvider(each)) };
}

function passwordOf(row: Row, address: string, { holds, defaultScheme }: FieldSource, note: Note): ListedPassword {
  // A column called `Password (hash)` is found under both names.
  const column = row.exact('password') === '' || row.exact('password') === row.exact('hash') ? 'hash' : 'password';
  const source = column === 'hash' ? 'hashes' : holds;
  return listedPassword(
    address,
    row.exact(column),
    { holds: source, defaultScheme: row.cell('scheme') || defaultScheme },
    note,
  );
}

function detailsOf({ cell }: Row): Pick<ListedUser, 'displayName' | 'storageGroup'> {
  return {
    displayName: cell('displayName') || `${cell('firstName')} ${cell('lastName')}`.trim(),
    storageGroup: cell('storageGroup') || undefined,
  };
}

function limitsOf({ cell, every }: Row, note: Note): ReturnType<typeof limitsIn> {
  // Exchange lists a mailbox's own quotas also where they do not count.
  if (TRUE.test(cell('usesDefaults'))) return {};
  return limitsIn({ storageBytes: every('storage')[0], warningBytes: every('warning')[0] }, note);
}

export function faultOf({ address, displayName, password = '', others }: Omit<ListedUser, 'line'>): string | undefined {
  const wrong = [address, ...others].map(addressFault).find((fault) => fault !== undefined);
  if (wrong !== undefined) return wrong;
  if (displayName.includes('\ufffd')) return 'letters of the name were lost: save the list as CSV UTF-8';
  if (hasLostLetters(displayName)) return `letters of the name have become question marks: ${ENCODING_ADVICE}`;
  if (!names.safeParse(displayName).success) return 'the name is too long, or has invisible characters';
  if (typeof password === 'object') return undefined;
  if (password.includes('\ufffd')) return 'letters of the password were lost: save the list as UTF-8';
  return passwords.safeParse(password).success ? undefined : 'the password is too long, or has invisible characters';
}

export function addressFault(address: string): string | undefined {
  if (address === '') return 'the mail address is missing';
  return mailAddress.safeParse(address).success ? undefined : `${quoted(address)} is not a mail address`;
}

function namedTwice(people: readonly ListedUser[]): readonly string[] {
  const lines = new Map<string, number>();
  return people.flatMap(({ line, address, others }) =>
    [address, ...others].flatMap((each) => {
      const key = canonicalAddress(each);
      const first = lines.get(key);
      lines.set(key, first ?? line);
      return first === undefined ? [] : `line ${line}: ${each} is already in line ${first}`;
    }),
  );
}
