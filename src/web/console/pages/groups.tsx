/** Distribution groups: the list, and one group with its members. */
import type { Row } from '../../../admin/command.ts';
import { PageHead, Panel } from '../../parts/layout.tsx';
import { textOf } from '../labels.ts';
import { List, ServerList } from '../parts/list.tsx';
import { Loaded } from '../parts/notices.tsx';
import { type PageProps, RecipientContext, RefreshButton, SettingsPanel, TaskButton } from '../parts/page.tsx';
import { linked } from '../parts/table.tsx';
import { useQuery } from '../query.ts';
import {
  addMembers,
  deleteGroup,
  grantMailbox,
  limitSenders,
  newGroup,
  removeMember,
  renameGroup,
} from '../tasks/groups.ts';
import { Addresses, Memberships, Senders } from './recipient.tsx';
import { storageGroupsIn } from './users.tsx';

const memberTypes: Readonly<Record<string, { readonly title: string; readonly page?: string }>> = {
  UserMailbox: { title: 'User', page: 'mailboxes' },
  MailUniversalDistributionGroup: { title: 'Group', page: 'groups' },
  MailContact: { title: 'External' },
};

export function GroupsPage(props: PageProps) {
  return (
    <>
      <PageHead title="Groups" about="Mail to a group is delivered to all its members.">
        <TaskButton task={newGroup(storageGroupsIn(props.picture))} kind="primary" icon="plus" />
        <RefreshButton />
      </PageHead>
      <ServerList
        command="Get-DistributionGroup"
        place={props}
        empty="No groups yet."
        columns={[linked('Name', 'groups'), 'PrimarySmtpAddress', 'MemberCount']}
      />
    </>
  );
}

export function GroupPage({ detail }: PageProps) {
  const query = useQuery('Get-DistributionGroup', { Identity: detail });
  const shown = query.answer?.rows[0];
  return (
    <RecipientContext.Provider value={shown && { command: query.command, row: shown }}>
      <PageHead title={textOf(shown?.['Name'] ?? detail)} parent={['#groups', 'Groups']} about={shown?.['Identity']}>
        {shown && <TaskButton task={grantMailbox(shown)} />}
        {shown && <TaskButton task={deleteGroup(shown)} />}
      </PageHead>
      <Loaded query={query}>
        {(group) => (
          <>
            <Members group={group} />
            <div class="columns">
              <div>
                <SettingsPanel title="Name" task={renameGroup(group)} />
                <Addresses command="Set-DistributionGroup" page="groups" row={group} />
              </div>
              <div>
                <SettingsPanel title="Who may send" task={limitSenders(group)} />
                <Memberships member={group} />
                <Senders recipient={group} />
              </div>
            </div>
          </>
        )}
      </Loaded>
    </RecipientContext.Provider>
  );
}

function Members({ group }: { group: Row }) {
  const typeOf = (member: Row) => memberTypes[textOf(member['RecipientType'])];
  const name = (member: Row) => {
    const page = typeOf(member)?.page;
    return page === undefined ? textOf(member['Name']) : linked('Name', page, 'PrimarySmtpAddress').cell?.(member);
  };
  return (
    <Panel title="Members" actions={<TaskButton task={addMembers(group)} kind="primary" icon="plus" />}>
      <List
        command="Get-DistributionGroupMember"
        parameters={{ Identity: group['Identity'] }}
        empty="This group has no members."
        columns={[
          { name: 'Name', cell: name },
          'PrimarySmtpAddress',
          { name: 'RecipientType', cell: (member) => typeOf(member)?.title ?? 'No longer exists' },
        ]}
        tasks={(member) => [removeMember(group, member)]}
      />
    </Panel>
  );
}
