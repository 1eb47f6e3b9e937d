/** The list of users, searched, filtered, sorted and paged by the server, the deleted ones, and the account policy. */

import type { Row } from '../../../admin/command.ts';
import { PageHead } from '../../parts/layout.tsx';
import { binarySize } from '../../parts/sizes.ts';
import { shownValue, textOf } from '../labels.ts';
import { FormLink } from '../parts/advice.tsx';
import { List, ServerList } from '../parts/list.tsx';
import { Loaded } from '../parts/notices.tsx';
import { type PageProps, RefreshButton, SettingsPanel, TaskButton } from '../parts/page.tsx';
import { Badge } from '../parts/status.tsx';
import { type ColumnSpec, linked } from '../parts/table.tsx';
import { useQuery } from '../query.ts';
import { mayRun, useSession } from '../session.ts';
import { isRoom, isShared, newRoom, newSharedMailbox } from '../tasks/access.ts';
import { eraseUser } from '../tasks/retention.ts';
import { editAccountPolicy, importUsers, newUser, restoreUser } from '../tasks/users.ts';
import { bulkActions } from '../users/bulk-actions.ts';
import { useListView } from '../users/list-view.tsx';
import { SelectionBar, selectionColumn, useSelection } from '../users/selection.tsx';
import { SingleSignOn } from '../users/sign-in.tsx';
import { isServerAdministrator } from './retention.tsx';

export function storageGroupsIn(picture: PageProps['picture']): readonly string[] {
  return picture?.groups.map(({ identity }) => identity) ?? [];
}

const COLUMNS: readonly ColumnSpec[] = [
  linked('Name', 'mailboxes'),
  { name: 'PrimarySmtpAddress' },
  { name: 'TotalItemSize', label: 'Size and quota', cell: (user) => <Usage user={user} /> },
  { name: 'LastLogonTime', cell: lastLogin },
  { name: 'Status', cell: (user) => <UserStatus user={user} /> },
];

export function UsersPage(props: PageProps) {
  const storageGroups = storageGroupsIn(props.picture);
  const session = useSession();
  const view = useListView(COLUMNS, props.query);
  const selection = useSelection();
  const actions = bulkActions(storageGroups).filter(({ command }) => mayRun(session, command));
  return (
    <>
      <PageHead title="Users">
        <TaskButton task={newUser(storageGroups)} kind="primary" icon="plus" />
        <TaskButton task={newSharedMailbox(storageGroups)} />
        <TaskButton task={newRoom(storageGroups)} />
        <TaskButton task={importUsers(storageGroups)} />
        <a class="button" href="#deleted">
          Deleted users
        </a>
        <a class="button" href="#account-policy">
          Account policy
        </a>
        <FormLink command="Get-MailboxAccess" typed={{}}>
          External forwarding
        </FormLink>
        <RefreshButton />
      </PageHead>
      <ServerList
        command="Get-MailboxStatistics"
        place={props}
        view={view}
        empty={view.filter === '' ? 'No users yet.' : 'No matches.'}
        columns={view.columns}
        firstColumn={actions.length > 0 ? (isLoading) => selectionColumn(selection, isLoading) : undefined}
        aboveRows={(matches) =>
          actions.length > 0 && (
            <SelectionBar
              key={`${view.filter} ${matches.search}`}
              selection={selection}
              matches={matches}
              actions={actions}
            />
          )
        }
      />
    </>
  );
}

export function lastLogin(user: Row): string {
  return shownValue(user['LastLogonTime'], 'time') || 'None recorded';
}

/** `user`: a row of Get-MailboxStatistics. */
export function Usage({ user }: { user: Row }) {
  const [used, quota] = [Number(user['TotalItemBytes']), user['QuotaBytes']];
  if (typeof quota !== 'number') {
    return (
      <>
        {binarySize(used)} <span class="quiet">no quota</span>
      </>
    );
  }
  const percent = quota === 0 ? 100 : Math.min(100, (100 * used) / quota);
  return (
    <span class="usage">
      {binarySize(used)} <span class="quiet">of {binarySize(quota)}</span>
      <span class="bar">
        <span class={textOf(user['Status'])} style={{ width: `${percent}%` }} />
      </span>
    </span>
  );
}

/** `user`: a row of Get-MailboxStatistics. */
export function UserStatus({ user }: { user: Row }) {
  if (user['AccountDisabled'] === true) return <Badge level="bad" text="Locked" />;
  if (user['Status'] === 'Full') return <Badge level="bad" text="Mailbox full" />;
  if (user['Status'] === 'NearlyFull') return <Badge level="weak" text="Nearly full" />;
  return <Badge level="good" text={isRoom(user) ? 'Room' : isShared(user) ? 'Shared' : 'Active'} />;
}

export function DeletedUsersPage() {
  const session = useSession();
  return (
    <>
      <PageHead title="Deleted users" parent={['#mailboxes', 'Users']} about="A mailbox can be restored for 30 days.">
        {mayRun(session, 'Get-MailboxErasure') && (
          <a class="button" href="#erased">
            Erased users
          </a>
        )}
      </PageHead>
      <List
        command="Get-Mailbox"
        parameters={{ SoftDeletedMailbox: true }}
        empty="No deleted users."
        columns={['Name', 'PrimarySmtpAddress', 'WhenSoftDeleted']}
        tasks={(user) => [restoreUser(user), ...(isServerAdministrator(session) ? [eraseUser(user)] : [])]}
      />
    </>
  );
}

export function AccountPolicyPage() {
  const query = useQuery('Get-OrganizationConfig');
  return (
    <>
      <PageHead title="Account policy" parent={['#mailboxes', 'Users']} about="These settings apply to all domains." />
      <Loaded query={query}>
        {(policy) => (
          <SettingsPanel title="Passwords, quota warnings and publishing" task={editAccountPolicy(policy)} />
        )}
      </Loaded>
      <SingleSignOn />
    </>
  );
}
