/** Shown above every view while something is suspended. Nothing is selected at first: it may be an intruder's. */
import { useEffect, useState } from 'preact/hooks';
import { Panel } from '../../parts/layout.tsx';
import { t } from '../../parts/texts/sign-in.ts';
import { moment } from '../format.ts';
import { CheckField, Form, Outcome, useConfirmation } from '../forms.tsx';
import { ask, type Mailbox, type OutputOf } from '../server.ts';
import { changeEvents, useAnswer, useChange } from '../state.ts';

type Suspended = OutputOf<'suspended'>[number];

export function SuspendedAccess({ mailbox }: { mailbox: Mailbox }) {
  const { answer: all = [], reload } = useAnswer('suspended');
  const [chosen, setChosen] = useState<readonly string[]>([]);
  const confirmation = useConfirmation(mailbox);
  const change = useChange(reload);
  // Another view may have removed one of them.
  useEffect(() => {
    const onDone = (): void => {
      change.clear();
      void reload();
    };
    changeEvents.addEventListener('done', onDone);
    return () => changeEvents.removeEventListener('done', onDone);
  }, []);
  if (all.length === 0) return change.done === '' ? null : <Outcome change={change} />;
  const selected = all.filter((each) => chosen.includes(labelOf(each)));
  const confirm = async (): Promise<string> => {
    if (selected.length === 0) return t.selectSuspended;
    const password = confirmation.take();
    for (const { kind, name } of selected) await ask('confirm-access', { kind, name, ...password });
    setChosen([]);
    return t.confirmedAccess;
  };
  return (
    <Panel title={t.suspended}>
      <Form change={change} button={t.confirmSelected} onSubmit={confirm}>
        <p class="notice weak">{t.suspendedAbout}</p>
        {all.map((each) => {
          const label = labelOf(each);
          const toggle = (isOn: boolean) =>
            setChosen(isOn ? [...chosen, label] : chosen.filter((other) => other !== label));
          const since = each.sinceMs > 0 && { help: t.createdOn(moment(each.sinceMs)) };
          return <CheckField key={label} label={label} {...since} value={chosen.includes(label)} onChange={toggle} />;
        })}
        {selected.length > 0 && confirmation.field}
      </Form>
    </Panel>
  );
}

function labelOf({ kind, name }: Suspended): string {
  if (kind === 'Redirect') return name === '*' ? t.suspendedRules : t.suspendedForwarding(name);
  return kind === 'Passkey' ? t.suspendedPasskey(name) : t.suspendedAppPassword(name);
}
