/**
 * The console's entry point: the login, and the pages behind it. When a session ends, the pages are hidden and not
 * removed, so that a half-filled form survives the next login.
 */
import { render } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { forgetLogin, keepLogin, keptLogin, type Login, LoginPage } from './pages/login.tsx';
import { Server } from './server.ts';
import { Shell } from './shell.tsx';

function Console() {
  const [login, setLogin] = useState(keptLogin);
  const [said, setSaid] = useState('');
  const server = useMemo(() => {
    const logOut = (): void => {
      setLogin(({ name }) => ({ name, secret: '' }));
      setSaid(
        login.name === ''
          ? 'This token is not valid for this cluster.'
          : 'Your session has ended. Log in again to continue; your input has been kept.',
      );
    };
    return login.secret === '' ? undefined : new Server(login.secret, logOut);
  }, [login]);
  const logIn = (given: Login): void => {
    keepLogin(given);
    setSaid('');
    setLogin(given);
  };
  const leave = async (): Promise<void> => {
    forgetLogin();
    // Logging out must work when the host is down.
    if (login.name !== '') await server?.logOut().catch(() => undefined);
    location.reload();
  };
  const [last, setLast] = useState({ server, name: login.name });
  if (server !== undefined && server !== last.server) setLast({ server, name: login.name });
  return (
    <>
      {server === undefined && <LoginPage said={said} name={login.name} onLogin={logIn} />}
      {last.server !== undefined && (
        // The key discards the input of one administrator when another logs in.
        <div key={last.name} hidden={server === undefined}>
          <Shell server={last.server} name={last.name} isLoggedIn={server !== undefined} onLeave={() => void leave()} />
        </div>
      )}
    </>
  );
}

const place = document.getElementById('console');
if (place !== null) render(<Console />, place);
