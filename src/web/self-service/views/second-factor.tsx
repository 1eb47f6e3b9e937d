/** The settings of the second factor: setting it up, new recovery codes, and turning it off. */
import { useState } from 'preact/hooks';
import { PageHead, Panel } from '../../parts/layout.tsx';
import { t } from '../../parts/texts/sign-in.ts';
import { moment } from '../format.ts';
import { Answered, Form, useConfirmation } from '../forms.tsx';
import { ask, type Mailbox, type OutputOf } from '../server.ts';
import { useAnswer, useChange } from '../state.ts';
import { CodeForm, EnrolmentForm, type Offer, RecoveryCodes } from './factor-forms.tsx';

type OnChanged = (recoveryCodes?: readonly string[]) => Promise<void>;

export function SecondFactorView({ mailbox }: { mailbox: Mailbox }) {
  const asked = useAnswer('second-factor');
  const [codes, setCodes] = useState<readonly string[]>();
  const onChanged: OnChanged = (recoveryCodes) => {
    setCodes(recoveryCodes);
    return asked.reload();
  };
  return (
    <>
      <PageHead title={t.secondFactor} about={t.factorAbout} />
      <Panel title={t.authenticator}>
        <Answered asked={asked}>
          {({ factor, isRequired }) => {
            if (codes !== undefined) return <RecoveryCodes codes={codes} onDone={() => setCodes(undefined)} />;
            if (factor === null) return <Setup mailbox={mailbox} onChanged={onChanged} />;
            return <Enabled factor={factor} isRequired={isRequired} onChanged={onChanged} />;
          }}
        </Answered>
      </Panel>
    </>
  );
}

function Setup({ mailbox, onChanged }: { mailbox: Mailbox; onChanged: OnChanged }) {
  const [offer, setOffer] = useState<Offer>();
  const starting = useChange();
  const confirmation = useConfirmation({ ...mailbox, confirmsPassword: !mailbox.isProviderOnly });
  const start = async (): Promise<string> => {
    setOffer(await ask('offer-second-factor', {}));
    return '';
  };
  if (offer === undefined)
    return (
      <Form change={starting} button={t.setUp} onSubmit={start}>
        <p>{t.noFactor}</p>
      </Form>
    );
  const enrol = async (code: string) =>
    onChanged((await ask('add-second-factor', { secret: offer.secret, code, ...confirmation.take() })).recoveryCodes);
  return (
    <EnrolmentForm offer={offer} onCode={enrol} onCancel={() => setOffer(undefined)}>
      {confirmation.field}
    </EnrolmentForm>
  );
}

interface EnabledProps {
  readonly factor: NonNullable<OutputOf<'second-factor'>['factor']>;
  readonly isRequired: boolean;
  readonly onChanged: OnChanged;
}

function Enabled({ factor, isRequired, onChanged }: EnabledProps) {
  const [task, setTask] = useState<'newCodes' | 'turnOff'>();
  const tasks = {
    newCodes: async (code: string) => onChanged((await ask('renew-recovery-codes', { code })).recoveryCodes),
    turnOff: (code: string) => ask('remove-second-factor', { code }).then(() => onChanged()),
  };
  if (task !== undefined) return <CodeForm button={t[task]} onCode={tasks[task]} onCancel={() => setTask(undefined)} />;
  return (
    <div class="inset stack">
      <p>
        {t.onSince(moment(factor.createdMs))} {t.codesLeft(factor.recoveryCodes)}
      </p>
      {isRequired && <p class="quiet">{t.factorRequired}</p>}
      <div class="actions">
        <button type="button" onClick={() => setTask('newCodes')}>
          {t.newCodes}
        </button>
        <button type="button" class="danger" onClick={() => setTask('turnOff')}>
          {t.turnOff}
        </button>
      </div>
    </div>
  );
}
