/** The table of pages, and the menu that is built from it. */
import type { FunctionComponent } from 'preact';
import { Menu, type MenuSections } from '../parts/menu.tsx';
import { AccountPage } from './pages/account.tsx';
import { AdministratorsPage } from './pages/administrators.tsx';
import { AlertsPage } from './pages/alerts.tsx';
import { AuditPage } from './pages/audit.tsx';
import { BackupPage } from './pages/backup.tsx';
import { CommandsPage } from './pages/commands.tsx';
import { DomainPage, DomainsPage } from './pages/domains.tsx';
import { GroupPage, GroupsPage } from './pages/groups.tsx';
import { HistoryPage } from './pages/history.tsx';
import { InternetPage } from './pages/internet.tsx';
import { ConnectorsPage, QueuePage, QueuesPage, SpamPage } from './pages/mail-flow.tsx';
import { MailPolicyPage } from './pages/mail-policy.tsx';
import { MailSearchPage } from './pages/mail-search.tsx';
import { OverviewPage } from './pages/overview.tsx';
import { QuarantinedMessagePage, QuarantinePage } from './pages/quarantine.tsx';
import { ReportPage } from './pages/report.tsx';
import { ErasurePage, ErasuresPage } from './pages/retention.tsx';
import { CopiesPage, StorageGroupPage, StoragePage } from './pages/storage.tsx';
import { TrackingPage } from './pages/tracking.tsx';
import { UserPage } from './pages/user.tsx';
import { AccountPolicyPage, DeletedUsersPage, UsersPage } from './pages/users.tsx';
import type { PageProps } from './parts/page.tsx';
import { SenderListsPage } from './policy/sender-lists.tsx';
import type { Route } from './route.ts';
import { DeletedItemsPage } from './users/deleted-items.tsx';

type Page = FunctionComponent<PageProps>;

/** For each page, the component that shows the list, and the one that shows a single object. */
const pages: Readonly<Record<string, readonly [Page, Page?]>> = {
  overview: [OverviewPage],
  mailboxes: [UsersPage, UserPage],
  'account-policy': [AccountPolicyPage],
  deleted: [DeletedUsersPage],
  recover: [UsersPage, DeletedItemsPage],
  erased: [ErasuresPage, ErasurePage],
  groups: [GroupsPage, GroupPage],
  domains: [DomainsPage, DomainPage],
  tracking: [TrackingPage],
  search: [MailSearchPage],
  queues: [QueuesPage, QueuePage],
  connectors: [ConnectorsPage],
  policy: [MailPolicyPage, SenderListsPage],
  spam: [SpamPage],
  quarantine: [QuarantinePage, QuarantinedMessagePage],
  storage: [StoragePage, StorageGroupPage],
  copies: [CopiesPage],
  backup: [BackupPage],
  history: [HistoryPage],
  report: [ReportPage],
  internet: [InternetPage],
  alerts: [AlertsPage],
  audit: [AuditPage],
  administrators: [AdministratorsPage],
  commands: [CommandsPage],
  account: [AccountPage],
};

const menu: MenuSections = {
  '': [['overview', 'Overview', 'tiles']],
  Recipients: [
    ['mailboxes', 'Users', 'user'],
    ['groups', 'Groups', 'group'],
    ['domains', 'Domains', 'globe'],
  ],
  'Mail flow': [
    ['tracking', 'Message tracking', 'search'],
    ['search', 'Find and delete', 'mail'],
    ['queues', 'Queues', 'tray'],
    ['connectors', 'Connectors', 'send'],
    ['policy', 'Mail policy', 'check'],
    ['spam', 'Spam', 'shield'],
    ['quarantine', 'Quarantine', 'lock'],
  ],
  Cluster: [
    ['storage', 'Storage', 'disk'],
    ['copies', 'Copies', 'copy'],
    ['backup', 'Backup', 'archive'],
    ['history', 'History', 'chart'],
    ['internet', 'Host name and TLS', 'lock'],
  ],
  Administration: [
    ['alerts', 'Alerts', 'bell'],
    ['report', 'Monthly report', 'calendar'],
    ['audit', 'Audit log', 'list'],
    ['administrators', 'Administrators', 'key'],
    ['commands', 'Commands', 'prompt'],
  ],
};

/** The pages that work for an administrator who is bound to domains. The server refuses the requests of the others. */
const forDomains = new Set([
  'mailboxes',
  'deleted',
  'recover',
  'account-policy',
  'groups',
  'domains',
  'tracking',
  'search',
  'queues',
  'quarantine',
  'policy',
  'audit',
  'commands',
  'account',
]);

const menuForDomains: MenuSections = Object.fromEntries(
  Object.entries(menu)
    .map(([title, entries]) => [title, entries.filter(([page]) => forDomains.has(page))] as const)
    .filter(([, entries]) => entries.length > 0),
);

/** An unknown address shows the overview, or the users. `page`: the entry of the menu to highlight. */
export function pageAt({ page, detail }: Route, isBound: boolean): { readonly page: string; readonly Page: Page } {
  if (isBound && !forDomains.has(page)) return { page: 'mailboxes', Page: UsersPage };
  const found = Object.hasOwn(pages, page) ? pages[page] : undefined;
  if (found === undefined) return { page: 'overview', Page: OverviewPage };
  const [list, one = list] = found;
  return {
    page: ['deleted', 'recover', 'erased', 'account-policy'].includes(page) ? 'mailboxes' : page,
    Page: detail === '' ? list : one,
  };
}

export function Navigation({ page, address, isBound }: { page: string; address: string; isBound: boolean }) {
  return <Menu sections={isBound ? menuForDomains : menu} page={page} address={address} />;
}
