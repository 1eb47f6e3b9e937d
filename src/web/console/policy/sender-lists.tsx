/** The block list and the allow list: the organisation's as a section, and those of a domain or a user as a page. */
import { PageHead, Panel } from '../../parts/layout.tsx';
import type { Given } from '../command-line.ts';
import { List } from '../parts/list.tsx';
import { type PageProps, TaskButton } from '../parts/page.tsx';
import { linked } from '../parts/table.tsx';
import { addressOf } from '../route.ts';
import { mayRun, useSession } from '../session.ts';
import { addSenders, removeSender } from '../tasks/sender-lists.ts';

export function SenderListsSection() {
  const session = useSession();
  // An administrator of some domains sees none of the organisation's settings.
  if (mayRun(session, 'Get-TransportConfig'))
    return <SenderLists owner={{}} mayEdit={session.role === 'Server Administrator'} />;
  return (
    <Panel title="Blocked and allowed senders">
      <List
        isPlain
        command="Get-AcceptedDomain"
        empty="No domains."
        columns={[linked('DomainName', 'policy', 'DomainName')]}
      />
    </Panel>
  );
}

export function SenderListsPage({ detail }: PageProps) {
  const isUser = detail.includes('@');
  return (
    <>
      <PageHead
        title="Blocked and allowed senders"
        parent={[addressOf(isUser ? 'mailboxes' : 'domains', detail), detail]}
        about={`These lists apply only to mail for ${detail}.`}
      />
      <SenderLists owner={isUser ? { Mailbox: detail } : { Domain: detail }} mayEdit />
    </>
  );
}

function SenderLists({ owner, mayEdit }: { owner: Given; mayEdit: boolean }) {
  const effects = {
    Block: 'Mailbox' in owner ? 'Their mail goes to Junk.' : 'Their mail is rejected.',
    Allow: 'Their mail stays out of Junk, if it passes SPF or DKIM and has no virus.',
  };
  return (
    <div class="columns">
      {(['Block', 'Allow'] as const).map((verb) => (
        <div key={verb}>
          <Panel
            title={`${verb}ed senders`}
            actions={mayEdit && <TaskButton task={addSenders(verb, owner)} kind="small" />}
          >
            <p class="quiet inset">{effects[verb]}</p>
            <List
              isPlain
              command="Get-SenderFilterEntry"
              parameters={{ ...owner, List: `${verb}ed` }}
              empty="The list is empty."
              columns={['Entry', 'Type']}
              tasks={(row) => (mayEdit ? [removeSender(row, owner)] : [])}
            />
          </Panel>
        </div>
      ))}
    </div>
  );
}
