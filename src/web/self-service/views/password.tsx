/** The main password, or where it is changed, and the passkeys that open this page in its place. */
import { useState } from 'preact/hooks';
import { hasKeys, makeKey } from '../../parts/keys.ts';
import { PageHead, Panel } from '../../parts/layout.tsx';
import { Refusal } from '../../parts/request.ts';
import { Form, Outcome, TextField, useConfirmation, useFields } from '../forms.tsx';
import { ask, keepSession, type Mailbox } from '../server.ts';
import { useAnswer, useChange } from '../state.ts';
import { KeyList } from './key-list.tsx';

export function PasswordView({ mailbox }: { mailbox: Mailbox }) {
  return (
    <>
      <PageHead title="Password" />
      <Panel title="Change your password">
        {mailbox.hasOwnPassword ? <PasswordForm mailbox={mailbox} /> : <Elsewhere url={mailbox.passwordUrl} />}
      </Panel>
      <Panel title="Passkeys">
        <Passkeys mailbox={mailbox} />
      </Panel>
    </>
  );
}

function PasswordForm({ mailbox: { address, leastPasswordCharacters } }: { mailbox: Mailbox }) {
  const { values, field, reset } = useFields({ current: '', next: '', again: '' });
  const change = useChange();
  const save = async (): Promise<string> => {
    const { again, ...passwords } = values;
    if (again !== passwords.next) throw new Refusal(0, 'The two new passwords differ. Type them again.');
    keepSession((await ask('change-password', passwords)).session);
    reset();
    return 'Your password is changed. Enter the new one in your mail programs. App passwords and passkeys stay valid.';
  };
  const secret = { type: 'password', required: true, autoComplete: 'new-password' } as const;
  return (
    <Form change={change} button="Change password" onSubmit={save}>
      {/* By it a password manager knows which entry changes. */}
      <input hidden readOnly autoComplete="username" value={address} />
      <TextField label="Current password" {...secret} autoComplete="current-password" {...field('current')} />
      <TextField
        label="New password"
        help={`At least ${leastPasswordCharacters} characters.`}
        {...secret}
        {...field('next')}
      />
      <TextField label="New password again" {...secret} {...field('again')} />
    </Form>
  );
}

function Elsewhere({ url }: { url: string }) {
  return (
    <div class="inset stack">
      <p>Your mail uses the password of your organisation's directory, so it is changed there.</p>
      {url === '' ? (
        <p class="quiet">Ask your administrator how.</p>
      ) : (
        <a class="button" href={url} target="_blank" rel="noopener noreferrer">
          Change it there
        </a>
      )}
    </div>
  );
}

function Passkeys({ mailbox }: { mailbox: Mailbox }) {
  const asked = useAnswer('passkeys');
  const [adding, removing] = [useChange(asked.reload), useChange(asked.reload)];
  const [name, setName] = useState('');
  const confirmation = useConfirmation(mailbox);
  const add = async (): Promise<string> => {
    removing.clear();
    const { ticket, options } = await ask('offer-passkey', confirmation.take());
    await ask('add-passkey', { ticket, name, response: { ...(await makeKey(options)) } });
    setName('');
    return 'The passkey is added. Use it the next time you log in here.';
  };
  const remove = (passkey: string): void =>
    removing.run(async () => {
      adding.clear();
      await ask('remove-passkey', { name: passkey });
      return `The passkey ${passkey} is removed.`;
    });
  return (
    <>
      <Outcome change={removing} />
      <KeyList
        asked={asked}
        whenEmpty="A passkey opens this page with your fingerprint, face or PIN. You have none yet."
        verb="Remove"
        onRemove={remove}
      />
      {hasKeys() ? (
        <Form change={adding} button="Add a passkey" onSubmit={add}>
          <TextField
            label="Passkey name"
            help="For example: Laptop"
            required
            maxLength={64}
            value={name}
            onChange={setName}
          />
          {confirmation.field}
        </Form>
      ) : (
        <p class="inset quiet">To add one, use a current browser and the server name, not its IP address.</p>
      )}
    </>
  );
}
