/** The mail policy. Each section is a file in ../policy, and is shown if the administrator may run its command. */
import type { FunctionComponent } from 'preact';
import { PageHead } from '../../parts/layout.tsx';
import { ReceptionSection } from '../policy/reception.tsx';
import { SenderListsSection } from '../policy/sender-lists.tsx';
import { TransportRules } from '../policy/transport-rules.tsx';
import { mayRun, useSession } from '../session.ts';

const sections: readonly (readonly [command: string, Section: FunctionComponent])[] = [
  ['Get-SenderFilterEntry', SenderListsSection],
  ['Get-TransportRule', TransportRules],
  ['Get-ReceiveConnector', ReceptionSection],
];

export function MailPolicyPage() {
  const session = useSession();
  return (
    <>
      <PageHead title="Mail policy" about="Which mail is accepted, and what happens to it on the way." />
      {sections.map(([command, Section]) => mayRun(session, command) && <Section key={command} />)}
    </>
  );
}
