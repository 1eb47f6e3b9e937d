/**
 * The login of the users' page, and the frame of the settings behind it. When a session ends, the view is hidden and
 * not removed, so that a half-written note survives the next login of the same person.
 */
import type { ComponentChildren, FunctionComponent } from 'preact';
import { Icon, Logo } from '../parts/icon.tsx';
import { Fault, Loading } from '../parts/layout.tsx';
import { Menu, type MenuSections, useAddress } from '../parts/menu.tsx';
import { logOut, type Mailbox } from './server.ts';
import { useAnswer, useSession } from './state.ts';
import { AppPasswordsView } from './views/app-passwords.tsx';
import { DeletedView } from './views/deleted.tsx';
import { DeviceView } from './views/device.tsx';
import { ForwardingView } from './views/forwarding.tsx';
import { LoginView } from './views/login.tsx';
import { LoginsView } from './views/logins.tsx';
import { OverviewView } from './views/overview.tsx';
import { PasswordView } from './views/password.tsx';
import { RepliesView } from './views/replies.tsx';
import { RulesView } from './views/rules.tsx';
import { SendersView } from './views/senders.tsx';

const views = new Map<string, FunctionComponent<{ mailbox: Mailbox }>>([
  ['replies', RepliesView],
  ['rules', RulesView],
  ['forwarding', ForwardingView],
  ['senders', SendersView],
  ['deleted', DeletedView],
  ['password', PasswordView],
  ['app-passwords', AppPasswordsView],
  ['device', DeviceView],
  ['logins', LoginsView],
]);

const menu: MenuSections = {
  '': [['overview', 'Overview', 'tiles']],
  Mail: [
    ['replies', 'Automatic replies', 'send'],
    ['rules', 'Rules', 'list'],
    ['forwarding', 'Forwarding', 'forward'],
    ['senders', 'Blocked senders', 'shield'],
    ['deleted', 'Deleted mail', 'tray'],
  ],
  Account: [
    ['password', 'Password', 'lock'],
    ['app-passwords', 'App passwords', 'key'],
    ['device', 'Set up a device', 'download'],
    ['logins', 'Recent logins', 'shield'],
  ],
};

export function SignedIn({ children }: { children: (mailbox: Mailbox, isCurrent: boolean) => ComponentChildren }) {
  const isLoggedIn = useSession() !== '';
  const { answer: mailbox, fault, isCurrent } = useAnswer('mailbox');
  return (
    <>
      {!isLoggedIn && <LoginView before={mailbox?.address} />}
      {isLoggedIn && !isCurrent && <main class="login">{fault === '' ? <Loading /> : <Fault text={fault} />}</main>}
      {mailbox !== undefined && (
        // The key discards what one person has seen and typed when another logs in, even at the same address.
        <div key={mailbox.guid} hidden={!isCurrent}>
          {children(mailbox, isCurrent)}
        </div>
      )}
    </>
  );
}

export function Settings({ mailbox }: { mailbox: Mailbox }) {
  const { address, count } = useAddress();
  const name = views.has(address.slice(1)) ? address.slice(1) : 'overview';
  const View = views.get(name) ?? OverviewView;
  return (
    <div class="shell">
      <header>
        <a class="brand" href="#overview">
          <Logo /> My mailbox
        </a>
        <p class="me">
          <Icon name="user" /> <span>{mailbox.address}</span>
        </p>
        <button type="button" onClick={() => void logOut()}>
          Log out
        </button>
      </header>
      <Menu sections={menu} page={name} address={address} />
      <main>
        <View key={count} mailbox={mailbox} />
      </main>
    </div>
  );
}
