/**
 * The login page: name, password and a security key if one is registered, or the cluster token. Either way the page
 * gets a secret that it sends with every request.
 */
import { useState } from 'preact/hooks';
import { BusyButton } from '../../parts/focus.tsx';
import { Logo } from '../../parts/icon.tsx';
import { askKey } from '../../parts/keys.ts';
import { Fault } from '../../parts/layout.tsx';
import { answerKey, errorMessageOf, logIn } from '../server.ts';

/** The current login. `name` is empty for the cluster token. */
export interface Login {
  readonly name: string;
  readonly secret: string;
}

const SECRET = 'holdfast-token';
const NAME = 'holdfast-name';

/** The demo prints a URL with the token after the #, which must not stay in the browser's history. */
export function keptLogin(): Login {
  const [, given] = /^#login\/([\w-]+)$/.exec(location.hash) ?? [];
  if (given === undefined)
    return { name: sessionStorage.getItem(NAME) ?? '', secret: sessionStorage.getItem(SECRET) ?? '' };
  keepLogin({ name: '', secret: given });
  history.replaceState(null, '', location.pathname);
  return { name: '', secret: given };
}

/** Stores the login for this tab only. */
export function keepLogin({ name, secret }: Login): void {
  sessionStorage.setItem(NAME, name);
  sessionStorage.setItem(SECRET, secret);
}

export function forgetLogin(): void {
  sessionStorage.removeItem(NAME);
  sessionStorage.removeItem(SECRET);
}

/** `said`: why the login is shown again. `name`: who was logged in. */
export function LoginPage(props: { said: string; name: string; onLogin: (login: Login) => void }) {
  const { said, name, onLogin } = props;
  const usersUrl = document.getElementById('console')?.dataset['usersUrl'];
  return (
    <main class="login">
      <h1 class="brand">
        <Logo /> Holdfast
      </h1>
      {usersUrl !== undefined && (
        <p>
          This login is for administrators. For your mail, <a href={`${usersUrl}/`}>open the webmail</a>.
        </p>
      )}
      <Fault text={said} />
      <ByName name={name} onLogin={onLogin} />
      <ByToken onLogin={onLogin} />
    </main>
  );
}

function ByName({ name, onLogin }: { name: string; onLogin: (login: Login) => void }) {
  const [typed, setTyped] = useState({ name, password: '' });
  const [state, setState] = useState<'open' | 'busy' | 'key'>('open');
  const [fault, setFault] = useState('');
  const enter = async (): Promise<void> => {
    setState('busy');
    setFault('');
    try {
      let response = await logIn(typed);
      if ('ticket' in response) {
        setState('key');
        response = await answerKey(response.ticket, await askKey(response.options));
      }
      onLogin({ name: response.name, secret: response.session });
    } catch (error) {
      setFault(errorMessageOf(error));
    }
    setTyped((now) => ({ ...now, password: '' }));
    setState('open');
  };
  const submit = (event: Event): void => {
    event.preventDefault();
    void enter();
  };
  return (
    <form onSubmit={submit}>
      <label for="name">Name</label>
      <input
        id="name"
        autoComplete="username"
        autoCapitalize="none"
        spellcheck={false}
        required
        value={typed.name}
        onInput={(event) => setTyped({ ...typed, name: event.currentTarget.value })}
      />
      <label for="password">Password</label>
      <input
        id="password"
        type="password"
        autoComplete="current-password"
        required
        value={typed.password}
        onInput={(event) => setTyped({ ...typed, password: event.currentTarget.value })}
      />
      {state === 'key' && <p role="status">Touch your security key, or follow the browser's instructions.</p>}
      <Fault text={fault} />
      <BusyButton type="submit" isBusy={state !== 'open'}>
        Log in
      </BusyButton>
    </form>
  );
}

function ByToken({ onLogin }: { onLogin: (login: Login) => void }) {
  const [typed, setTyped] = useState('');
  const submit = (event: Event): void => {
    event.preventDefault();
    if (typed.trim() !== '') onLogin({ name: '', secret: typed.trim() });
  };
  return (
    <form class="other" onSubmit={submit}>
      <label for="token">Or use the cluster token</label>
      <input
        id="token"
        type="password"
        autoComplete="off"
        aria-describedby="token-help"
        value={typed}
        onInput={(event) => setTyped(event.currentTarget.value)}
      />
      <p class="quiet" id="token-help">
        The token is in <code>admin/token</code>, in the folder where the cluster was created.
      </p>
      <button type="submit">Use token</button>
    </form>
  );
}
