/** Get-MailboxStatistics: size, quota and last login of mailboxes, searched and paged. */

import { z } from 'zod';
import { directoryLimits } from '../../../copy-api/limits.ts';
import { UNLIMITED } from '../../../settings/setting.ts';
import { declareCommand, type Row } from '../../command.ts';
import type { AdminContext } from '../../context.ts';
import { askEachHost, reachableWith } from '../../each-host.ts';
import { listAll } from '../../each-storage-group.ts';
import { adminLimits } from '../../limits.ts';
import { isoTime } from '../../objects.ts';
import { name, resultSize } from '../../schemas.ts';
import { firstOf } from '../../truncated-list.ts';
import { type LastLogin, lastLoginsMethod, latestLogin } from '../login-methods.ts';
import { mailboxColumns, mailboxRow } from '../mailbox-rows.ts';
import {
  addressesOf,
  type FoundMailbox,
  findMailbox,
  mailboxesCalled,
  mailboxesIn,
  mailboxNamesIn,
} from '../mailboxes.ts';

const shared = mailboxColumns.filter((column) =>
  /^(Identity|Name|PrimarySmtpAddress|StorageGroup|RecipientTypeDetails|AccountDisabled|TotalItemSize|ItemCount|Prohibit.*|Storage.*)$/.test(
    column.name,
  ),
);

export const getMailboxStatistics = declareCommand({
  name: 'Get-MailboxStatistics',
  synopsis: 'Shows the size, quota and last login of users.',
  description:
    'Lists mailboxes by name. The last login is by any protocol on any reachable host; each host records its own.',
  parameters: () =>
    z.strictObject({
      Identity: name('The address, alias, display name or GUID of one mailbox.').optional(),
      Anr: name('Only mailboxes that have all these words in their display name or addresses.').optional(),
      Skip: z.int().min(0).max(adminLimits.maxResultSize).default(0).describe('How many mailboxes are skipped.'),
      ResultSize: resultSize('The maximum number of mailboxes.'),
    }),
  permission: 'View-Only Administrator',
  confinedTo: 'domains',
  columns: [
    ...shared,
    { name: 'TotalItemBytes', type: 'number', description: 'TotalItemSize as a number.' },
    { name: 'QuotaBytes', type: 'number', description: 'ProhibitSendReceiveQuota as a number; null: unlimited.' },
    { name: 'LastLogonTime', type: 'time', description: 'The last successful login; null if none is known.' },
    { name: 'LastLogonAddress', type: 'text', description: 'The IP address of that client.' },
    {
      name: 'LastLoggedOnUserAccount',
      type: 'text',
      description: 'Who logged in: the owner, or a user with full access.',
    },
    {
      name: 'LastLogonAppPassword',
      type: 'text',
      description: "The name of the owner's app password, if one was used.",
    },
    { name: 'ResultCount', type: 'number', description: 'How many mailboxes match, regardless of paging.' },
  ],
  table: ['Name', 'PrimarySmtpAddress', 'ItemCount', 'TotalItemSize', 'ProhibitSendReceiveQuota', 'LastLogonTime'],
  examples: [
    { line: 'Get-MailboxStatistics', what: 'Lists the mailboxes with size and last login.' },
    { line: 'Get-MailboxStatistics -Anr berg -Skip 50 -ResultSize 50', what: 'Shows the second page of a search.' },
  ],
  handler: async (context, { Identity: identity, Anr: words = '', Skip: skip, ResultSize: limit }) => {
    // A page of the console shows few. Of the others the names are enough, to find, sort and count them.
    const isFew = identity === undefined && limit <= directoryLimits.describedATurn;
    const list = isFew ? mailboxNamesIn : mailboxesIn;
    const all = identity === undefined ? await listAll(context, list) : [await findMailbox(context, identity)];
    const found = sortedByName(all, folded(words).split(/\s+/));
    const first = firstOf(context, found.slice(skip), { what: 'mailboxes', limit });
    const page = isFew ? await described(context, first) : first;
    const logins = await lastLogins(context, page);
    return page.map((each, index) => ({ ...rowOf(each, logins[index] ?? null), ResultCount: found.length }));
  },
});

/** With all that is set for them, and without one that was removed meanwhile. */
async function described(context: AdminContext, page: readonly FoundMailbox[]): Promise<readonly FoundMailbox[]> {
  const lists = [...Map.groupBy(page, ({ group }) => group)].map(([group, some]) =>
    mailboxesCalled(some.map(({ mailbox }) => mailbox.guid))(context, [group]),
  );
  const byGuid = new Map((await Promise.all(lists)).flat().map((found) => [found.mailbox.guid, found]));
  return page.flatMap(({ mailbox }) => byGuid.get(mailbox.guid) ?? []);
}

/** Müller is found by muller. */
function folded(text: string): string {
  return text.normalize('NFD').replace(/\p{M}/gu, '').toLowerCase();
}

function sortedByName(all: readonly FoundMailbox[], words: readonly string[]): readonly FoundMailbox[] {
  return all
    .map((found) => ({
      found,
      text: folded([found.mailbox.displayName, ...addressesOf(found.mailbox)].join(' ').trim()),
    }))
    .filter(({ text }) => words.every((word) => text.includes(word)))
    .sort((one, other) => (one.text < other.text ? -1 : 1))
    .map(({ found }) => found);
}

/** A login below format level 7 has only its address. One older than the mailbox is an earlier owner's. */
async function lastLogins(context: AdminContext, page: readonly FoundMailbox[]): Promise<(LastLogin | null)[]> {
  const namesOf = ({ mailbox }: FoundMailbox) => [mailbox.guid, ...addressesOf(mailbox)];
  const names = page.flatMap(namesOf);
  const asked = await reachableWith(context, ['hub', 'access'], 'the logins');
  const responses = [...(await askEachHost(context, asked, lastLoginsMethod, names)).values()];
  const byName = new Map(names.map((name, index) => [name, responses.flatMap((all) => all[index] ?? [])]));
  return page.map((found) => {
    const { guid, createdMs } = found.mailbox;
    const logins = namesOf(found).flatMap((name) => byName.get(name) ?? []);
    return latestLogin(
      logins.filter((each) => (each.guid === undefined ? each.atMs >= createdMs : each.guid === guid)),
    );
  });
}

function rowOf({ group, mailbox }: FoundMailbox, login: LastLogin | null): Row {
  const row = mailboxRow(group, mailbox);
  const { usedBytes = null, storageBytes = UNLIMITED } = mailbox.quota ?? {};
  return {
    ...Object.fromEntries(shared.map((column) => [column.name, row[column.name] ?? null])),
    TotalItemBytes: usedBytes,
    QuotaBytes: storageBytes === UNLIMITED ? null : storageBytes,
    LastLogonTime: isoTime(login?.atMs ?? null),
    LastLogonAddress: login?.from ?? null,
    LastLoggedOnUserAccount: login && (login.delegate ?? mailbox.address),
    LastLogonAppPassword: login?.appPassword ?? null,
  };
}
