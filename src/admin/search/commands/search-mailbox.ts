/** Search-Mailbox: finds messages in one mailbox or all, and counts, exports or deletes them. */
import { setTimeout as pause } from 'node:timers/promises';
import { z } from 'zod';
import { isProblem, Problem, temporaryProblem } from '../../../base/problem.ts';
import { MAX_CRITERION_CHARACTERS } from '../../../mail/limits.ts';
import { foldForSearch } from '../../../mail/search/search-fold.ts';
import { declareCommand } from '../../command.ts';
import type { AdminContext } from '../../context.ts';
import { listAll } from '../../each-storage-group.ts';
import { hostNamed, storageGroupsOf } from '../../objects.ts';
import { flag, lineOfText, mailboxIdentity, name, resultSize } from '../../parameters/schemas.ts';
import { periodBound, periodOf, senderOrDomain } from '../../parameters/search-parameters.ts';
import { removedMailboxesIn } from '../../recipients/mailbox-requests.ts';
import { type FoundMailbox, findMailbox, selectNamed } from '../../recipients/mailboxes.ts';
import { mailboxSearchLimits } from '../limits.ts';
import { MailboxSearch, type SearchPort } from '../mailbox-search.ts';
import { exportSearchMethod, type SearchOrder, type SearchResult } from '../search-order.ts';
import { searchColumns, searchRows, summaryLines } from '../search-rows.ts';

const PATH_CHARACTERS = 1_000;

function criterion(description: string) {
  // Text that folds to nothing would match every message.
  return lineOfText(MAX_CRITERION_CHARACTERS)
    .refine((text) => foldForSearch(text).trim() !== '', 'it is empty')
    .describe(description)
    .optional();
}

const parameters = () =>
  z.strictObject({
    Identity: mailboxIdentity.describe('The mailbox. Default: all mailboxes.').optional(),
    From: senderOrDomain('The exact address or domain in the From header, or of the envelope sender.'),
    Subject: criterion('Text in the subject, in any case.'),
    MessageId: criterion('The whole Message-ID, with or without angle brackets.'),
    Text: criterion('Text in the header or body. It needs the role Server Administrator.'),
    Start: periodBound('The earliest time of receipt'),
    End: periodBound('The latest time of receipt'),
    DeleteContent: flag(
      'Deletes the matches, and those that are still queued. Only Restore-RecoverableItems recovers them.',
    ),
    ExportPath: lineOfText(PATH_CHARACTERS)
      .startsWith('/', 'an absolute path is expected')
      .describe('A new or empty folder for the matches, as .eml files. It needs the role Server Administrator.')
      .optional(),
    Server: name('The host to export on; it must have copies. Default: one with an active copy.').optional(),
    ResultSize: resultSize('The maximum number of mailboxes to list. All are searched.', mailboxSearchLimits.maxRows),
  });

type Given = z.output<ReturnType<typeof parameters>>;

export const searchMailbox = declareCommand({
  name: 'Search-Mailbox',
  synopsis: 'Finds messages in all mailboxes, to count, export or delete them.',
  description:
    'Searches the folders, calendars, address books, recoverable items and held items of one mailbox or all. A message must meet every criterion. The search continues after a failover, and follows a mailbox that moves. A storage group that cannot be searched gets a row with Success false, and the shell exits with an error. Every search is recorded in the audit log.',
  parameters,
  permission: 'Recipient Administrator',
  serverOnlyUse: ({ Text: text, ExportPath: path }) => {
    if (path !== undefined) return 'export messages';
    return text === undefined ? undefined : 'search the text of messages';
  },
  confinedTo: 'domains',
  unboundOnly: ['Text', 'ExportPath', 'Server'],
  change: { asks: true, asksOnlyWith: 'DeleteContent', describe },
  columns: searchColumns,
  table: ['Identity', 'Success', 'ResultItemsCount', 'Deleted', 'Recoverable', 'Subjects'],
  isFailure: (_, rows) => rows.some((row) => row['Success'] === false),
  examples: [
    {
      line: 'Search-Mailbox -From billing@phish.example -Start 2d',
      what: 'Shows who has received mail from this sender.',
    },
    {
      line: 'Search-Mailbox -From phish.example -Subject invoice -DeleteContent',
      what: 'Deletes a phishing message from all mailboxes.',
    },
    {
      line: 'Search-Mailbox anna@example.test -Text merger -ExportPath /srv/case',
      what: "Exports Anna's messages that contain the word.",
    },
  ],
  handler: async (context, given) => {
    const order = await orderOf(context, given);
    const result =
      given.ExportPath === undefined
        ? await new MailboxSearch(order, portOf(context)).run()
        : await exportMatches(context, { order, path: given.ExportPath }, given.Server);
    const rows = searchRows(result);
    for (const line of summaryLines(result, rows)) context.reportProgress(line);
    return rows;
  },
});

/** Validates first, so that the user is not asked to confirm a command that will be refused. */
function describe(given: Given): string {
  checkCombination(given);
  const names = ['From', 'Subject', 'MessageId', 'Text', 'Start', 'End'] as const;
  const criteria = names.flatMap((each) => (given[each] === undefined ? [] : `${each} ${JSON.stringify(given[each])}`));
  const messages = criteria.length === 0 ? 'all messages' : `the messages that match ${criteria.join(' and ')}`;
  const [keeping, deleting] = given.ExportPath === undefined ? ['Count', 'Delete'] : ['Export', 'Export and delete'];
  return `${given.DeleteContent ? deleting : keeping} ${messages} in ${given.Identity ?? 'all mailboxes'}`;
}

function checkCombination(given: Given): void {
  if (given.Server !== undefined && given.ExportPath === undefined)
    throw new Problem('ParameterInvalid', 'Cannot use -Server: nothing is exported. Give -ExportPath too.');
  const period = given.Identity === undefined ? undefined : (given.Start ?? given.End);
  if (!given.DeleteContent || (given.From ?? given.Subject ?? given.MessageId ?? given.Text ?? period) !== undefined)
    return;
  throw new Problem(
    'ParameterInvalid',
    'Cannot delete messages: no criterion selects them. Give -From, -Subject, -MessageId or -Text. A period alone is enough only for a single mailbox.',
  );
}

async function orderOf(context: AdminContext, given: Given): Promise<SearchOrder> {
  checkCombination(given);
  const { From: from, Subject: subject, MessageId: messageId, Text: text } = given;
  // Deleting old mail must not empty the calendar and the address book.
  const scope = given.DeleteContent && (subject ?? text ?? from ?? messageId) === undefined && { isMailOnly: true };
  const criteria = { from, subject, messageId, text, ...periodOf(given.Start, given.End), ...scope };
  const document = await context.register();
  const found = given.Identity === undefined ? undefined : await findEvenIfRemoved(context, given.Identity);
  return {
    storageGroups: storageGroupsOf(document).map((group) => group.name),
    only: found && { guid: found.mailbox.guid, storageGroup: found.group.name },
    criteria,
    deletes: given.DeleteContent,
    isFinal: given.DeleteContent,
    maxRows: given.ResultSize,
  };
}

async function findEvenIfRemoved(context: AdminContext, identity: string): Promise<FoundMailbox> {
  try {
    return await findMailbox(context, identity);
  } catch (error) {
    if (!isProblem(error, 'MailboxNotFound') || context.caller.domains !== undefined) throw error;
    const [removed, other] = selectNamed(await listAll(context, removedMailboxesIn), identity);
    if (removed === undefined) throw error;
    if (other === undefined) return removed;
    const next = 'Give its GUID from Get-Mailbox -SoftDeletedMailbox';
    throw new Problem(
      'ParameterInvalid',
      `Cannot search ${identity}: several removed mailboxes have this name. ${next}.`,
    );
  }
}

function portOf(context: AdminContext): SearchPort {
  return {
    ask: (storageGroup, method, request) => context.askActiveCopy(storageGroup, method, request),
    pause,
    onProgress: (line) => context.reportProgress(line),
  };
}

async function exportMatches(
  context: AdminContext,
  request: { readonly order: SearchOrder; readonly path: string },
  server: string | undefined,
): Promise<SearchResult & { readonly host: string }> {
  const active = storageGroupsOf(await context.register()).flatMap(({ record }) => record.active ?? []);
  const host =
    server === undefined
      ? (active.find((each) => each === context.hostName) ?? active[0])
      : await hostNamed(context, server);
  if (host === undefined)
    throw temporaryProblem('NotActive', 'Cannot export messages: no copy is active. Run Test-ReplicationHealth.');
  context.reportProgress(`Exporting to ${request.path} on ${host}`);
  return {
    ...(await context.askHost(host, exportSearchMethod, request, (line) => context.reportProgress(line))),
    host,
  };
}
