/** Forwarding of all new mail. The server decides which addresses are allowed; the page only says it beforehand. */
import { PageHead } from '../../parts/layout.tsx';
import { Answered, CheckField, Form, TextField, useConfirmation, useFields } from '../forms.tsx';
import { ask, type Mailbox, type OutputOf } from '../server.ts';
import { useAnswer, useChange } from '../state.ts';
import { OtherScriptNote } from './other-script.tsx';

export function ForwardingView({ mailbox }: { mailbox: Mailbox }) {
  const { forwardedTo } = mailbox;
  const asked = useAnswer('rules');
  return (
    <>
      <PageHead title="Forwarding" about="Forward all new mail to other addresses." />
      {forwardedTo !== null && (
        <p class="notice weak">Your administrator forwards your mail to {forwardedTo}. You cannot change that here.</p>
      )}
      <Answered asked={asked}>{(response) => <ForwardingForm mailbox={mailbox} answer={response} />}</Answered>
    </>
  );
}

function ForwardingForm({ mailbox, answer }: { mailbox: Mailbox; answer: OutputOf<'rules'> }) {
  const { rules, redirectsOutside, other } = answer;
  const confirmation = useConfirmation(mailbox);
  const { values, field } = useFields({ ...rules.forwarding, to: rules.forwarding.to.join(', ') });
  const change = useChange();
  const save = async (): Promise<string> => {
    const to = [...new Set(values.to.split(/[\s,;]+/).filter(Boolean))];
    await ask('set-forwarding', { ...values, to, ...confirmation.take() });
    return values.isOn ? `Saved. New mail is forwarded to ${to.join(', ')}.` : 'Saved. Forwarding is off.';
  };
  const allowed = redirectsOutside ? '' : ' Your administrator allows only addresses within your organisation.';
  return (
    <>
      <OtherScriptNote other={other} />
      <div class="panel">
        <Form change={change} button="Save" onSubmit={save}>
          <CheckField label="Forward my mail" {...field('isOn')} />
          <TextField
            label="To"
            help={`Up to ten addresses, separated by commas.${allowed}`}
            isLiteral
            required={values.isOn}
            {...field('to')}
          />
          <CheckField label="Keep a copy in my mailbox" {...field('keepsCopy')} />
          {values.isOn && confirmation.field}
        </Form>
      </div>
    </>
  );
}
