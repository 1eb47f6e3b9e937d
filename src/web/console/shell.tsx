/** The frame around every page: navigation, connection state, the task dialog and the result of the last task. */
import { useEffect, useMemo, useState } from 'preact/hooks';
import { useLostFocus } from '../parts/focus.tsx';
import { Icon, Logo } from '../parts/icon.tsx';
import { Fault, Loading } from '../parts/layout.tsx';
import { useAddress } from '../parts/menu.tsx';
import { time } from './format.ts';
import { useOverviews } from './live.ts';
import { Navigation, pageAt } from './navigation.tsx';
import { useIsVisible } from './page-visibility.ts';
import { marks } from './parts/status.tsx';
import { TaskHost } from './parts/task-host.tsx';
import { parseRoute } from './route.ts';
import type { Server } from './server.ts';
import { type Session, SessionContext, useRetried } from './session.ts';
import type { Task } from './task.ts';

interface ShellProps {
  readonly server: Server;
  /** Empty with the cluster's token. */
  readonly name: string;
  readonly isLoggedIn: boolean;
  readonly onLeave: () => void;
}

export function Shell({ server, name, isLoggedIn, onLeave }: ShellProps) {
  const isSeen = useIsVisible();
  const { address, count } = useAddress();
  const place = parseRoute(address);
  const main = useLostFocus<HTMLElement>(isLoggedIn);
  const [task, start] = useState<Task>();
  const [revision, setRevision] = useState(0);
  // Asked again for every page, because another administrator can change the role at any time.
  const account = useRetried(isLoggedIn && name !== '' ? () => server.account() : undefined, [server, address]);
  const role = name === '' ? 'Server Administrator' : account?.permission;
  const domains = account?.domains;
  const isBound = domains !== undefined;
  const commands = useRetried(isLoggedIn ? () => server.commands() : undefined, [server, isBound]);
  const watched = useOverviews(server, isLoggedIn && isSeen && role !== undefined && !isBound);
  const { picture, happenings, fault } = isBound ? { picture: undefined, happenings: [], fault: '' } : watched;
  const refresh = (): void => setRevision((now) => now + 1);
  const pageLoad = useMemo(() => crypto.getRandomValues(new Uint32Array(3)).join('-'), [server, count, revision]);
  const session: Session | undefined = commands && role && { server, commands, role, pageLoad, refresh, start };
  const level = fault === '' ? picture?.headline.level : 'bad';
  useEffect(() => {
    // A hidden tab gets no updates, so a warning in its title could be out of date.
    document.title = !isSeen || level === undefined || level === 'good' ? 'Holdfast' : `${marks[level]} Holdfast`;
  }, [level, isSeen]);
  const { page, Page } = pageAt(place, isBound);
  return (
    <div class="shell">
      <Header name={name} domains={domains} seenBy={fault === '' ? picture?.seenBy : undefined} onLeave={onLeave} />
      {role !== undefined && <Navigation page={page} address={address} isBound={isBound} />}
      <main tabIndex={-1} ref={main}>
        <Fault text={fault && `${fault}${picture ? ` Last update: ${time(picture.atMs)}.` : ''}`} />
        {session === undefined ? (
          fault === '' && <Loading />
        ) : (
          <SessionContext.Provider value={session}>
            <Page key={count} {...place} picture={picture} happenings={happenings} />
            <TaskHost task={task} address={address} isLoggedIn={isLoggedIn} onClose={() => start(undefined)} />
          </SessionContext.Provider>
        )}
      </main>
    </div>
  );
}

interface HeaderProps extends Pick<ShellProps, 'name' | 'onLeave'> {
  /** An administrator who is bound to domains gets no live cluster status. */
  readonly domains: readonly string[] | undefined;
  readonly seenBy: string | undefined;
}

function Header({ name, domains, seenBy, onLeave }: HeaderProps) {
  const connection = seenBy === undefined ? 'Not connected' : `Connected to ${seenBy}`;
  const own = domains && (domains.length === 1 ? domains[0] : `${domains.length} domains`);
  return (
    <header>
      <a class="brand" href="#overview">
        <Logo /> Holdfast
      </a>
      <p class={(own ?? seenBy) === undefined ? 'live lost' : 'live'}>
        <span>{own ?? connection}</span>
      </p>
      <a class="me" href="#account" aria-label={`My account${name === '' ? '' : `: ${name}`}`}>
        <Icon name="user" /> <span>{name === '' ? 'My account' : name}</span>
      </a>
      <button type="button" onClick={onLeave}>
        Log out
      </button>
    </header>
  );
}
