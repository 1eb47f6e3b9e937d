/** The transport rules, as a section of the mail policy. */
import type { Row } from '../../../admin/command.ts';
import { Panel } from '../../parts/layout.tsx';
import { textOf } from '../labels.ts';
import { List } from '../parts/list.tsx';
import { TaskButton } from '../parts/page.tsx';
import { stated } from '../parts/table.tsx';
import { useSession } from '../session.ts';
import { conditionFields } from '../tasks/rule-fields.ts';
import * as tasks from '../tasks/transport-rules.ts';

export function TransportRules() {
  // Only a Server Administrator may create or change a rule of the whole organisation.
  const mayChangeAll = useSession().role === 'Server Administrator';
  const actions = (
    <>
      <TaskButton task={tasks.newRule(mayChangeAll)} kind="primary" icon="plus" />
      <TaskButton task={tasks.newDisclaimer(mayChangeAll)} />
      <TaskButton task={tasks.testRules()} />
    </>
  );
  return (
    <Panel title="Transport rules" actions={actions}>
      <List
        command="Get-TransportRule"
        isPlain
        empty="No rules yet. A rule can reject, quarantine, journal or tag mail, or add a disclaimer."
        columns={[
          { name: 'Identity', label: 'Rule' },
          stated('State'),
          'Priority',
          { name: 'Conditions', label: 'Applies if', cell: conditionsOf },
          { name: 'Actions', label: 'Effect' },
          { name: 'BlindCopyTo', label: 'Copies to' },
        ]}
        tasks={(rule) =>
          mayChangeAll || rule['Domain'] ? [tasks.editRule(rule), tasks.switchRule(rule), tasks.deleteRule(rule)] : []
        }
      />
    </Panel>
  );
}

function conditionsOf(rule: Row) {
  const lines = conditionFields.flatMap(({ name, label, choices }) => {
    const value = textOf(rule[name]);
    return value === '' ? [] : <div key={name}>{`${label}: ${choices?.[value]?.toLowerCase() ?? value}`}</div>;
  });
  return lines.length === 0 ? 'Always' : lines;
}
