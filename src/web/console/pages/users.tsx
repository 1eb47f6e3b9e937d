/** The list of users, searched and paged by the server, and the list of deleted ones. */
import type { Row } from '../../../admin/command.ts';
import { PageHead } from '../../parts/layout.tsx';
import { binarySize } from '../../parts/sizes.ts';
import { shownValue, textOf } from '../labels.ts';
import { FormLink } from '../parts/advice.tsx';
import { List, ServerList } from '../parts/list.tsx';
import { type PageProps, RefreshButton, TaskButton } from '../parts/page.tsx';
import { Badge } from '../parts/status.tsx';
import { linked } from '../parts/table.tsx';
import { isShared, newSharedMailbox } from '../tasks/access.ts';
import { importUsers, newUser, restoreUser } from '../tasks/users.ts';

export function storageGroupsIn(picture: PageProps['picture']): readonly string[] {
  return picture?.groups.map(({ identity }) => identity) ?? [];
}

export function UsersPage(props: PageProps) {
  const storageGroups = storageGroupsIn(props.picture);
  return (
    <>
      <PageHead title="Users">
        <TaskButton task={newUser(storageGroups)} kind="primary" icon="plus" />
        <TaskButton task={newSharedMailbox(storageGroups)} />
        <TaskButton task={importUsers(storageGroups)} />
        <a class="button" href="#deleted">
          Deleted users
        </a>
        <FormLink command="Get-MailboxAccess" typed={{}}>
          External forwarding
        </FormLink>
        <RefreshButton />
      </PageHead>
      <ServerList
        command="Get-MailboxStatistics"
        place={props}
        empty="No users yet."
        columns={[
          linked('Name', 'mailboxes'),
          'PrimarySmtpAddress',
          { name: 'TotalItemSize', label: 'Size and quota', cell: (user) => <Usage user={user} /> },
          { name: 'LastLogonTime', cell: lastLogin },
          { name: 'AccountDisabled', label: 'Status', cell: (user) => <UserStatus user={user} /> },
        ]}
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
        <span class={textOf(user['StorageLimitStatus'])} style={{ width: `${percent}%` }} />
      </span>
    </span>
  );
}

export function UserStatus({ user }: { user: Row }) {
  if (user['AccountDisabled'] === true) return <Badge level="bad" text="Locked" />;
  if (user['StorageLimitStatus'] === 'MailboxDisabled') return <Badge level="bad" text="Mailbox full" />;
  if (user['StorageLimitStatus'] === 'IssueWarning') return <Badge level="weak" text="Nearly full" />;
  return <Badge level="good" text={isShared(user) ? 'Shared' : 'Active'} />;
}

export function DeletedUsersPage() {
  return (
    <>
      <PageHead title="Deleted users" parent={['#mailboxes', 'Users']} about="A mailbox can be restored for 30 days." />
      <List
        command="Get-Mailbox"
        parameters={{ SoftDeletedMailbox: true }}
        empty="No deleted users."
        columns={['Name', 'PrimarySmtpAddress', 'WhenSoftDeleted']}
        tasks={(user) => [restoreUser(user)]}
      />
    </>
  );
}
