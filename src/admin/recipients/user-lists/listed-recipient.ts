/** Reads what kind of recipient a row of a list is, and whom it names as members and delegates. */
import { mailAddressIn } from '../../parameters/text-forms.ts';
import { columnName, type TableRow } from './csv-table.ts';

/** The cells of these columns name other recipients. */
const RELATION_COLUMNS = {
  acceptedSenders: [
    'acceptmessagesonlyfromsendersormembers',
    'acceptmessagesonlyfrom',
    'acceptmessagesonlyfromdlmembers',
  ],
  members: ['members', 'member', 'mitglieder', 'membres'],
  fullAccess: ['fullaccess', 'vollzugriff'],
  sendAs: ['sendas', 'sendenals'],
  sendOnBehalf: ['grantsendonbehalfto', 'sendonbehalf', 'sendenimauftrag'],
  calendarEditors: ['calendareditors', 'calendareditor'],
  calendarReviewers: ['calendarreviewers', 'calendarreviewer'],
} as const;
export type Relation = keyof typeof RELATION_COLUMNS;
export const relations = Object.keys(RELATION_COLUMNS) as readonly Relation[];

export const RECIPIENT_COLUMNS = {
  kind: ['recipienttypedetails', 'mailboxtype', 'recipienttype', 'type', 'typ'],
  isHidden: ['hiddenfromaddresslistsenabled', 'msexchhidefromaddresslists', 'hidden'],
  requiresLogin: ['requiresenderauthenticationenabled'],
  ...RELATION_COLUMNS,
} as const;

export interface ListedRecipient {
  /** Absent for a user. */
  readonly kind?: 'shared' | 'room' | 'group';
  readonly isHidden?: true;
  /** Only for a group. */
  readonly requiresLogin?: true;
  /** Addresses. A relation is absent if its cells are empty. */
  readonly related?: Readonly<Partial<Record<Relation, readonly string[]>>>;
}

type Row = TableRow<keyof typeof RECIPIENT_COLUMNS>;
type Note = (what: string) => void;

const KINDS = {
  user: /^(remote)?(user|linked|legacy|regular|benutzer)(mailbox|postfach)?$|^(mailbox|)$/,
  shared: /^(remote)?(shared|freigegeben(es)?)(mailbox|postfach)?$/,
  room: /^(remote|linked)?(room|equipment|resource|raum)(mailbox|postfach)?$/,
  group: /^(mail(non)?universal)?(distribution|security)?group$|^(distributionlist|roomlist|gruppe|verteiler)$/,
} as const;
const OF_GROUPS: readonly Relation[] = ['acceptedSenders', 'members'];
/** Excel translates TRUE and FALSE. */
export const TRUE = /^(true|wahr|vrai|verdadero|vero|waar|yes|ja|oui|y|x|1)$/i;
const FALSE = /^(false|falsch|faux|falso|onwaar|no|nein|non|n|0|)$/i;

/** Undefined for a recipient of Exchange that has no counterpart here, such as a contact. */
export function recipientIn(row: Row, note: Note): ListedRecipient | undefined {
  const { title = '', text = '' } = row.every('kind')[0] ?? {};
  const known = (Object.keys(KINDS) as (keyof typeof KINDS)[]).find((each) => KINDS[each].test(columnName(text)));
  if (known === undefined && columnName(title).startsWith('recipienttype')) {
    note(`left out: a ${text.slice(0, 40)} cannot be created`);
    return undefined;
  }
  if (known === undefined) note(`${title} is neither User, Shared, Room nor Group, so it is taken for a user`);
  const kind = known === 'user' ? undefined : known;
  const related = relations.flatMap((relation) => {
    const cells = row.every(relation).filter((cell) => cell.text !== '');
    const applies = relation === 'sendAs' || OF_GROUPS.includes(relation) === (kind === 'group');
    if (cells[0] && !applies) note(`${cells[0].title} is not used for a ${kind === 'group' ? 'group' : 'mailbox'}`);
    return applies && cells[0] ? [[relation, cells.flatMap((cell) => addressesAmong(cell, note))]] : [];
  });
  return {
    ...(kind && { kind }),
    ...(isTrue(row, 'isHidden', note) && { isHidden: true }),
    ...(kind === 'group' && isTrue(row, 'requiresLogin', note) && { requiresLogin: true }),
    ...(related.length > 0 && { related: Object.fromEntries(related) }),
  };
}

/** These columns restrict, so an unknown word counts as true. */
function isTrue(row: Row, column: 'isHidden' | 'requiresLogin', note: Note): boolean {
  const { title = '', text = '' } = row.every(column)[0] ?? {};
  if (!TRUE.test(text) && !FALSE.test(text)) note(`${title} is neither True nor False, so it is taken for True`);
  return !FALSE.test(text);
}

/** A right never goes to a recipient that merely has a similar name, so only addresses count. */
function addressesAmong({ title, text }: { title: string; text: string }, note: Note): readonly string[] {
  return text.split(/[;|]/).flatMap((item) => {
    const addresses = item.split(/[\s,<>{}]+/).flatMap((word) => mailAddressIn(word) ?? []);
    // "Berg, Anna <anna@example.test>" is one entry.
    const names = item.includes('<') ? [] : item.split(/[\s,{}]+/);
    if (names.some((word) => word !== '' && mailAddressIn(word) === undefined))
      note(`${title} has entries that are not mail addresses, which are left out`);
    return addresses;
  });
}
