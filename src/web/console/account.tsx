/** Who is logged in, what he may do, and his keys: what is asked for after the password. */
import { useEffect, useState } from 'preact/hooks';
import { makeKey } from './keys.ts';
import { type Account, type Server, sentenceOf } from './server.ts';
import { time } from './words.ts';

export function AccountPage({ server }: { server: Server }) {
  const [account, setAccount] = useState<Account>();
  const [fault, setFault] = useState('');
  const load = (): void => void server.account().then(setAccount, (error: unknown) => setFault(sentenceOf(error)));
  useEffect(load, [server]);
  return (
    <>
      <h2>Your login</h2>
      {fault !== '' && <p role="alert">{fault}</p>}
      {account?.name === null && (
        <p>
          You are here with the token of the cluster, which has no name. For a login of your own, use{' '}
          <a href="#commands/Add-ExchangeAdministrator">Add-ExchangeAdministrator</a>.
        </p>
      )}
      {account !== undefined && account.name !== null && (
        <>
          <p>
            You are <strong>{account.name}</strong>, with the role {account.permission}.{' '}
            <a href="#commands/Set-ExchangeAdministratorPassword">Set another password</a>
          </p>
          <Keys server={server} keys={account.keys} onChange={load} />
        </>
      )}
    </>
  );
}

function Keys({ server, keys, onChange }: { server: Server; keys: Account['keys']; onChange: () => void }) {
  const [title, setTitle] = useState('');
  const [said, setSaid] = useState({ isFault: false, text: '' });
  const add = async (): Promise<void> => {
    setSaid({ isFault: false, text: 'Follow what the browser says.' });
    try {
      const { ticket, options } = await server.newKey();
      await server.addKey({ ticket, title, response: await makeKey(options) });
      setTitle('');
      setSaid({ isFault: false, text: 'It is asked for from your next login on.' });
      onChange();
    } catch (error) {
      setSaid({ isFault: true, text: sentenceOf(error) });
    }
  };
  const submit = (event: Event): void => {
    event.preventDefault();
    void add();
  };
  return (
    <>
      <h3>Keys</h3>
      <p>
        {keys.length === 0
          ? 'You have none, so your password is enough. A passkey or a security key is asked for after it.'
          : 'One of them is asked for after your password. Have a second one, in case you lose the first.'}
      </p>
      <ul>
        {keys.map((key) => (
          <li key={`${key.title} ${key.addedMs}`}>
            {key.title}{' '}
            <span class="quiet">{`for ${key.site}, since ${new Date(key.addedMs).toLocaleDateString()} ${time(key.addedMs)}`}</span>
          </li>
        ))}
      </ul>
      <form onSubmit={submit}>
        <div class="field">
          <label for="key-title">Name of the new key</label>
          <input id="key-title" required value={title} onInput={(event) => setTitle(event.currentTarget.value)} />
        </div>
        <button type="submit">Add a key</button>
      </form>
      {said.text !== '' && <p role={said.isFault ? 'alert' : 'status'}>{said.text}</p>}
    </>
  );
}
