/** The recent logins to the mailbox, with their addresses and methods. */
import { PageHead } from '../../parts/layout.tsx';
import { moment } from '../format.ts';
import { Answered } from '../forms.tsx';
import type { OutputOf } from '../server.ts';
import { useAnswer } from '../state.ts';

export function LoginsView() {
  const asked = useAnswer('logins');
  return (
    <>
      <PageHead
        title="Recent logins"
        about="The last login from each place. If one was not you, change your password and tell your administrator."
      />
      <Answered asked={asked}>{(response) => <LoginTable {...response} />}</Answered>
    </>
  );
}

function LoginTable({ logins, isWhole }: OutputOf<'logins'>) {
  return (
    <div class="panel">
      {!isWhole && <p class="notice weak">One of the servers is not responding, so some logins may be missing.</p>}
      <table>
        <thead>
          <tr>
            <th>Time</th>
            <th>IP address</th>
            <th>Protocol</th>
            <th>Method</th>
          </tr>
        </thead>
        <tbody>
          {logins.map((login, index) => (
            <tr key={index}>
              <td data-label="Time" class="time">
                {moment(login.atMs)}
              </td>
              <td data-label="IP address">{login.from.replace(/^::ffff:(?=\d+\.)/, '')}</td>
              <td data-label="Protocol">{login.protocol}</td>
              <td data-label="Method">{proofOf(login)}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

function proofOf({ delegate, appPassword, passkey }: OutputOf<'logins'>['logins'][number]): string {
  if (delegate !== undefined) return `Opened by ${delegate} (full access)`;
  if (appPassword !== undefined) return `App password “${appPassword}”`;
  return passkey === undefined ? 'Password' : `Passkey “${passkey}”`;
}
