/** Passwords for single devices. A new one is in this view's memory alone, and gone when the view is left. */
import { useState } from 'preact/hooks';
import { CopyButton } from '../../parts/copy.tsx';
import { useLostFocus } from '../../parts/focus.tsx';
import { PageHead, Panel } from '../../parts/layout.tsx';
import { Form, Outcome, TextField, useConfirmation } from '../forms.tsx';
import { ask, type Mailbox, type OutputOf } from '../server.ts';
import { useAnswer, useChange } from '../state.ts';
import { KeyList } from './key-list.tsx';

type Made = OutputOf<'add-app-password'>;

export function AppPasswordsView({ mailbox }: { mailbox: Mailbox }) {
  const asked = useAnswer('app-passwords');
  const [adding, removing] = [useChange(asked.reload), useChange(asked.reload)];
  const [name, setName] = useState('');
  const [made, setMade] = useState<Made>();
  const confirmation = useConfirmation(mailbox);
  const add = async (): Promise<string> => {
    removing.clear();
    setMade(await ask('add-app-password', { name, ...confirmation.take() }));
    setName('');
    return '';
  };
  const remove = (device: string): void =>
    removing.run(async () => {
      await ask('remove-app-password', { name: device });
      if (made?.name === device) setMade(undefined);
      return `${device} can no longer log in.`;
    });
  return (
    <>
      <PageHead
        title="App passwords"
        about="Give each device a password of its own. If you lose one, revoke its password; the others keep working."
      />
      <Panel title="New app password">
        {made === undefined ? (
          <Form change={adding} button="Create" onSubmit={add}>
            <TextField
              label="Device"
              help="For example: Work phone"
              required
              maxLength={64}
              value={name}
              onChange={setName}
            />
            {confirmation.field}
          </Form>
        ) : (
          <ShownOnce made={made} onDone={() => setMade(undefined)} />
        )}
      </Panel>
      <Panel title="Your app passwords">
        <Outcome change={removing} />
        <KeyList
          asked={asked}
          whenEmpty="You have none. To lock out a device that has your main password, change that password."
          verb="Revoke"
          onRemove={remove}
        />
      </Panel>
    </>
  );
}

function ShownOnce({ made, onDone }: { made: Made; onDone: () => void }) {
  return (
    <div class="inset stack" tabIndex={-1} ref={useLostFocus<HTMLDivElement>()}>
      <p>
        Enter this on <strong>{made.name}</strong> in place of your password. It is shown only once.
      </p>
      <p class="secret">
        <code>{made.password}</code>
        <CopyButton text={made.password} />
      </p>
      <button type="button" onClick={onDone}>
        Done
      </button>
    </div>
  );
}
