/** The administrators who log in by name. */
import { PageHead } from '../../parts/layout.tsx';
import { textOf } from '../labels.ts';
import { List } from '../parts/list.tsx';
import { TaskButton } from '../parts/page.tsx';
import { editAdministrator, newAdministrator, removeAdministrator, roles } from '../tasks/cluster.ts';

export function AdministratorsPage() {
  const titles: Readonly<Record<string, string>> = roles;
  return (
    <>
      <PageHead
        title="Administrators"
        about="Give each administrator a login, so that the audit log shows who made a change."
      >
        <TaskButton task={newAdministrator()} kind="primary" icon="plus" />
      </PageHead>
      <List
        command="Get-ExchangeAdministrator"
        empty="No administrators yet. Only the cluster token can log in."
        columns={[
          'Identity',
          { name: 'Role', cell: (row) => titles[textOf(row['Role'])] },
          { name: 'Domains', cell: (row) => textOf(row['Domains']) || 'All' },
          { name: 'SecurityKeys', cell: (row) => textOf(row['SecurityKeys']) || 'None' },
        ]}
        tasks={(row) => [editAdministrator(row), removeAdministrator(row)]}
      />
    </>
  );
}
