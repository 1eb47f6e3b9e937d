/** The first view: what happens to new mail, and how much space is used. Forwarding that a thief has set shows here. */
import { Facts, PageHead, Panel } from '../../parts/layout.tsx';
import { binarySize } from '../../parts/sizes.ts';
import { counted } from '../format.ts';
import { Answered } from '../forms.tsx';
import type { Mailbox, OutputOf } from '../server.ts';
import { useAnswer } from '../state.ts';
import { absenceInWords } from './replies.tsx';

const NEARLY_FULL = 0.9;

export function OverviewView({ mailbox: first }: { mailbox: Mailbox }) {
  const mailbox = useAnswer('mailbox').answer ?? first;
  const rules = useAnswer('rules');
  const { displayName, address, otherAddresses } = mailbox;
  return (
    <>
      <PageHead title={displayName || address} about={[address, ...otherAddresses].join(', ')} />
      <Panel title="New mail">
        <Answered asked={rules}>
          {(response) => <NewMail answer={response} forwardedTo={mailbox.forwardedTo} />}
        </Answered>
      </Panel>
      <Panel title="Space">
        <Space mailbox={mailbox} />
      </Panel>
      <Panel title="Help with a device">
        <div class="inset actions">
          <a class="button" href="#device">
            Set up a mail program
          </a>
          <a class="button" href="#app-passwords">
            Lock out a lost device
          </a>
        </div>
      </Panel>
    </>
  );
}

function NewMail({ answer, forwardedTo }: { answer: OutputOf<'rules'>; forwardedTo: string | null }) {
  const { absence, forwarding, rules } = answer.rules;
  const active = rules.filter(({ isOn }) => isOn).length;
  const own = active === 0 ? 'None active' : `${active} active`;
  return (
    <Facts
      facts={{
        'Automatic replies': <a href="#replies">{absenceInWords(absence)}</a>,
        Rules: <a href="#rules">{answer.other === null ? own : `${own}, and a script from another program`}</a>,
        Forwarding: <a href="#forwarding">{forwarding.isOn ? `To ${forwarding.to.join(', ')}` : 'Off'}</a>,
        ...(forwardedTo !== null && { 'Set by your administrator': `Mail is forwarded to ${forwardedTo}` }),
      }}
    />
  );
}

function Space({ mailbox: { usedBytes, usedMessages, quotaBytes } }: { mailbox: Mailbox }) {
  const used = `${binarySize(usedBytes)}${quotaBytes === null ? '' : ` of ${binarySize(quotaBytes)}`} used`;
  return (
    <div class="inset stack">
      <p>
        <strong>{used}</strong> by {counted(usedMessages, 'message')}
      </p>
      {quotaBytes !== null && <progress max={quotaBytes} value={usedBytes} aria-label="Space used" />}
      {quotaBytes !== null && usedBytes >= NEARLY_FULL * quotaBytes && (
        <p class="notice weak">A full mailbox receives no mail. Delete large messages, and empty the trash.</p>
      )}
    </div>
  );
}
