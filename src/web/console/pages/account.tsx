/** The administrator's own account: role, password and security keys. */
import { useEffect, useState } from 'preact/hooks';
import { makeKey } from '../../parts/keys.ts';
import { Facts, Fault, PageHead, Panel } from '../../parts/layout.tsx';
import { shownValue } from '../labels.ts';
import { Field } from '../parts/field.tsx';
import { TaskButton } from '../parts/page.tsx';
import { type Account, errorMessageOf } from '../server.ts';
import { useSession } from '../session.ts';
import { changeOwnPassword, newAdministrator } from '../tasks/cluster.ts';

export function AccountPage() {
  const { server } = useSession();
  const [account, setAccount] = useState<Account>();
  const [fault, setFault] = useState('');
  const load = (): void => void server.account().then(setAccount, (error: unknown) => setFault(errorMessageOf(error)));
  useEffect(load, [server]);
  return (
    <>
      <PageHead title="My account" />
      <Fault text={fault} />
      {account?.name === null && (
        <Panel title="Login" actions={<TaskButton task={newAdministrator()} kind="primary" />}>
          <p class="empty">You are logged in with the cluster token. Create an administrator to log in by name.</p>
        </Panel>
      )}
      {account !== undefined && account.name !== null && (
        <>
          <Panel title="Login" actions={<TaskButton task={changeOwnPassword()} kind="small" />}>
            <Facts
              facts={{
                Name: account.name,
                Role: account.permission,
                ...(account.domains && { Domains: account.domains.join(', ') }),
              }}
            />
          </Panel>
          <Keys keys={account.keys} onChange={load} />
        </>
      )}
    </>
  );
}

function Keys({ keys, onChange }: { keys: Account['keys']; onChange: () => void }) {
  const { server } = useSession();
  const [title, setTitle] = useState('');
  const [said, setSaid] = useState({ isFault: false, text: '' });
  const add = async (): Promise<void> => {
    setSaid({ isFault: false, text: "Follow the browser's instructions." });
    try {
      const { ticket, options } = await server.newKey();
      await server.addKey({ ticket, title, response: await makeKey(options) });
      setTitle('');
      setSaid({ isFault: false, text: 'Key added. It is required from your next login.' });
      onChange();
    } catch (error) {
      setSaid({ isFault: true, text: errorMessageOf(error) });
    }
  };
  const submit = (event: Event): void => {
    event.preventDefault();
    void add();
  };
  return (
    <Panel title="Security keys">
      <ul class="items">
        {keys.map(({ title: name, site, addedMs }) => (
          <li key={`${name} ${addedMs}`}>
            <span>{name}</span>
            <span class="quiet">{`For ${site}, added ${shownValue(new Date(addedMs).toISOString(), 'time')}`}</span>
          </li>
        ))}
      </ul>
      <form class="inset" onSubmit={submit}>
        <p>
          {keys.length === 0
            ? 'Add a passkey or a security key to require it after your password.'
            : 'A key is required after your password. Register a second one in case you lose the first.'}
        </p>
        <Field name="Title" label="Name of the new key" isRequired property={{}} value={title} onType={setTitle} />
        <button type="submit">Add key</button>
        {said.isFault ? <Fault text={said.text} /> : said.text !== '' && <p role="status">{said.text}</p>}
      </form>
    </Panel>
  );
}
