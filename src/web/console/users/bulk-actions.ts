/** Actions on several users. Each runs the ordinary command once per user, so roles and the audit log apply. */
import type { Row } from '../../../admin/command.ts';
import { Refusal } from '../../parts/request.ts';
import type { Given } from '../command-line.ts';
import { textOf } from '../labels.ts';
import { whyStale } from '../preview.ts';
import { errorMessageOf, type Server } from '../server.ts';
import { choicesOf, type Task } from '../task.ts';

/** A browser has six connections to a host, and the rest of the console needs some. */
const CONCURRENT_COMMANDS = 3;

export interface BulkAction extends Pick<Task, 'label' | 'intro' | 'command' | 'fixed' | 'fields' | 'isDestructive'> {
  /** Precedes "3 users". The default is the label. */
  readonly verb?: string;
}

export function bulkActions(storageGroups: readonly string[]): readonly BulkAction[] {
  const command = 'Set-Mailbox';
  const move: BulkAction = {
    label: 'Move',
    intro: 'The mailboxes are moved one by one, and their mail clients are disconnected once.',
    command: 'Move-Mailbox',
    fields: [
      {
        name: 'TargetDatabase',
        label: 'Storage group',
        choices: choicesOf(storageGroups),
        unset: 'Select…',
        isRequired: true,
      },
    ],
  };
  return [
    {
      label: 'Lock',
      intro:
        'Logins are refused, open sessions end, and queued outbound mail is held. Incoming mail is still delivered.',
      command,
      fixed: { AccountDisabled: true },
    },
    { label: 'Unlock', intro: 'Logins work again, and held mail is sent.', command, fixed: { AccountDisabled: false } },
    {
      label: 'Set quota',
      verb: 'Set the quota of',
      intro: 'For example 900MB or 2GB, "unlimited" or "default".',
      command,
      fields: [
        { name: 'ProhibitSendReceiveQuota', isRequired: true },
        { name: 'IssueWarningQuota', help: "Leave it empty to keep each user's value." },
      ],
    },
    ...(storageGroups.length > 1 ? [move] : []),
    {
      label: 'Delete',
      intro: 'The mailboxes stop receiving mail. They can be restored from Deleted users for 30 days.',
      command: 'Remove-Mailbox',
      isDestructive: true,
    },
  ];
}

export interface BulkReport {
  readonly changed: Row[];
  readonly failures: string[];
  readonly warnings: string[];
  isLoggedOut?: boolean;
}

interface BulkRun {
  readonly command: string;
  readonly given: Given;
  readonly users: readonly Row[];
  /** No further command starts once it is aborted. Those in progress finish, so that their results are known. */
  readonly signal: AbortSignal;
  readonly onProgress: (report: BulkReport) => void;
}

export async function runBulk(server: Server, run: BulkRun): Promise<BulkReport> {
  const report: BulkReport = { changed: [], failures: [], warnings: [] };
  const queue = run.users.values();
  const work = async (): Promise<void> => {
    for (const user of queue) {
      if (run.signal.aborted || report.isLoggedOut) return;
      const about = (line: string): string => `${textOf(user['Identity'])}: ${line}`;
      try {
        const warnings = await runFor(server, run, user);
        report.warnings.push(...warnings.map(about));
        report.changed.push(user);
      } catch (error) {
        report.failures.push(about(errorMessageOf(error)));
        if (error instanceof Refusal && error.status === 401) report.isLoggedOut = true;
      }
      run.onProgress(report);
    }
  };
  await Promise.all(Array.from({ length: run.command === 'Move-Mailbox' ? 1 : CONCURRENT_COMMANDS }, work));
  return report;
}

/** Returns the command's warnings. */
async function runFor(server: Server, { command, given }: BulkRun, user: Row): Promise<readonly string[]> {
  const stale = await whyStale(server, { recipient: { command: 'Get-Mailbox', row: user } });
  if (stale !== undefined) throw new Refusal(409, stale);
  const Identity = command === 'Move-Mailbox' ? [user['Identity']] : user['Identity'];
  return (await server.run(command, { Identity, ...given })).warnings ?? [];
}
