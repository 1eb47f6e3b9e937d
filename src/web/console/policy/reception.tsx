/** The maximum message size, and the devices that may relay. */
import { Panel } from '../../parts/layout.tsx';
import { List } from '../parts/list.tsx';
import { Loaded } from '../parts/notices.tsx';
import { SettingsPanel, TaskButton } from '../parts/page.tsx';
import { useQuery } from '../query.ts';
import * as tasks from '../tasks/mail-flow.ts';

export function ReceptionSection() {
  const config = useQuery('Get-TransportConfig');
  return (
    <>
      <Loaded query={config}>
        {(row) => <SettingsPanel title="Message size" task={tasks.editMessageSize(row)} />}
      </Loaded>
      <Panel title="Relay for devices" actions={<TaskButton task={tasks.newReceiveConnector()} kind="small" />}>
        <List
          isPlain
          command="Get-ReceiveConnector"
          empty="No printer or application may send to other domains without a login."
          columns={['Identity', 'RemoteIPRanges', 'Enabled']}
          tasks={(row) => [tasks.editReceiveConnector(row), tasks.deleteReceiveConnector(row)]}
        />
      </Panel>
    </>
  );
}
