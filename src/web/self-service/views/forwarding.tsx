/** Forwarding of all new mail. The server decides which addresses are allowed; the page only warns in advance. */
import { PageHead } from '../../parts/layout.tsx';
import { t } from '../../parts/texts/settings.ts';
import { addressesIn } from '../format.ts';
import { Answered, CheckField, Form, TextField, useConfirmation, useEdited } from '../forms.tsx';
import { ask, type Mailbox, type OutputOf } from '../server.ts';
import { useAnswer, useChange } from '../state.ts';
import { OtherScriptNote } from './other-script.tsx';

export function ForwardingView({ mailbox }: { mailbox: Mailbox }) {
  const { forwardedTo } = mailbox;
  const asked = useAnswer('rules');
  return (
    <>
      <PageHead title={t.forwarding} about={t.forwardingAbout} />
      {forwardedTo !== null && <p class="notice weak">{t.administratorForwards(forwardedTo)}</p>}
      <Answered asked={asked}>{(answer) => <ForwardingForm {...{ mailbox, answer }} reload={asked.reload} />}</Answered>
    </>
  );
}

function storedOf({ rules: { forwarding }, version }: OutputOf<'rules'>) {
  return { value: { ...forwarding, to: forwarding.to.join(', ') }, version };
}

function ForwardingForm(props: { mailbox: Mailbox; answer: OutputOf<'rules'>; reload: () => Promise<void> }) {
  const { mailbox, answer, reload } = props;
  const [{ redirectsOutside, other }, stored] = [answer, storedOf(answer)];
  const confirmation = useConfirmation(mailbox);
  const { values, field, ...edited } = useEdited(stored, stored.value);
  const change = useChange(reload);
  const save = async (): Promise<string> => {
    const [to, password] = [addressesIn(values.to), confirmation.take()];
    await edited.save({
      read: async () => storedOf(await ask('rules', {})),
      write: (own, { version }) => ask('set-forwarding', { ...own, to, version, ...password }),
    });
    return values.isOn ? t.forwardingOn(to.join(', ')) : t.forwardingOff;
  };
  return (
    <>
      <OtherScriptNote other={other} />
      <div class="panel">
        <Form change={change} button={t.save} onSubmit={save}>
          <CheckField label={t.forwardMail} {...field('isOn')} />
          <TextField
            label={t.to}
            help={redirectsOutside ? t.toHelp : `${t.toHelp} ${t.onlyInternal}`}
            isLiteral
            required={values.isOn}
            {...field('to')}
          />
          <CheckField label={t.keepCopy} {...field('keepsCopy')} />
          {values.isOn && confirmation.field}
        </Form>
      </div>
    </>
  );
}
