/**
 * The console: login, the live picture of the cluster, and the pages beside it. The login stays in this tab. When it
 * ends in the middle of something, the login comes back and everything that was typed is still there behind it.
 */
import { render } from 'preact';
import { useEffect, useLayoutEffect, useMemo, useState } from 'preact/hooks';
import type { ClusterPicture } from '../../admin/watching/cluster-picture.ts';
import { AccountPage } from './account.tsx';
import { AddMachine } from './add-machine.tsx';
import type { Given } from './command-line.ts';
import { Commands } from './commands.tsx';
import { useLostFocus } from './focus.tsx';
import { type Happening, happeningsBetween, MAX_HAPPENINGS } from './happenings.ts';
import { History } from './history.tsx';
import { forgetLogin, keepLogin, keptLogin, type Login, LoginPage } from './login.tsx';
import { CommandTable } from './objects.tsx';
import { marks, Overview } from './overview.tsx';
import { useIsSeen } from './seen.ts';
import { type Command, Refusal, Server, sentenceOf } from './server.ts';
import { time } from './words.ts';

const RETRY_MS = 2_000;
const pages = {
  overview: 'Overview',
  history: 'History',
  copies: 'Copies',
  mailboxes: 'Mailboxes',
  queues: 'Queues',
  commands: 'Commands',
  account: 'You',
} as const;

/** Pages that are a table: the command that fills it. */
const tables: Readonly<Record<string, { readonly command: string; readonly parameters?: Given }>> = {
  copies: { command: 'Get-StorageGroupCopyStatus' },
  mailboxes: { command: 'Get-Mailbox', parameters: { ResultSize: 100_000 } },
  queues: { command: 'Get-Queue' },
};

function Console() {
  const [login, setLogin] = useState(keptLogin);
  const [said, setSaid] = useState('');
  const server = useMemo(() => {
    const logOut = (): void => {
      setLogin(({ name }) => ({ name, secret: '' }));
      setSaid(
        login.name === ''
          ? 'This token is not, or no longer, that of the cluster.'
          : 'Your session has ended. Log in again: what you typed is still there.',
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
    // Whoever leaves a host that is dead leaves as well.
    if (login.name !== '') await server?.logOut().catch(() => undefined);
    location.reload();
  };
  const [last, setLast] = useState({ server, name: login.name });
  if (server !== undefined && server !== last.server) setLast({ server, name: login.name });
  return (
    <>
      {server === undefined && <LoginPage said={said} name={login.name} onLogin={logIn} />}
      {last.server !== undefined && (
        // What somebody else has typed is not for whoever comes after him.
        <div key={last.name} hidden={server === undefined}>
          <Pages server={last.server} isLoggedIn={server !== undefined} onLeave={() => void leave()} />
        </div>
      )}
    </>
  );
}

function Pages({ server, isLoggedIn, onLeave }: { server: Server; isLoggedIn: boolean; onLeave: () => void }) {
  const isSeen = useIsSeen();
  const { picture, happenings, fault } = usePictures(server, isLoggedIn && isSeen);
  const [page, detail] = usePlace();
  const place = useLostFocus<HTMLElement>(isLoggedIn);
  const commands = useCommands(server, isLoggedIn);
  const table = Object.hasOwn(tables, page) ? tables[page] : undefined;
  const commandCalled = (wanted: string | undefined) => commands.find(({ name }) => name === wanted);
  const command = commandCalled(table?.command);
  const level = fault === '' ? picture?.headline.level : 'bad';
  useEffect(() => {
    // From another tab only the title is seen, and there it would tell of what may be over.
    document.title = !isSeen || level === undefined || level === 'good' ? 'Holdfast' : `${marks[level]} Holdfast`;
  }, [level, isSeen]);
  return (
    <>
      <header>
        <h1>Holdfast</h1>
        <nav aria-label="Pages">
          {Object.entries(pages).map(([name, title]) => (
            <a key={name} href={`#${name}`} aria-current={name === page ? 'page' : undefined}>
              {title}
            </a>
          ))}
        </nav>
        <p class={fault === '' ? 'live' : 'live lost'}>
          {fault === '' && picture !== undefined ? `Live, seen by ${picture.seenBy}` : 'Not live'}
        </p>
        <button type="button" onClick={onLeave}>
          Log out
        </button>
      </header>
      <main tabIndex={-1} ref={place}>
        {fault !== '' && (
          <p role="alert">
            {fault} {picture !== undefined && `What you see is of ${time(picture.atMs)}.`}
          </p>
        )}
        {page === 'overview' &&
          (picture ? (
            <Overview picture={picture} happenings={happenings}>
              <AddMachine server={server} />
            </Overview>
          ) : (
            fault === '' && <p>One moment …</p>
          ))}
        {page === 'history' && (
          <History server={server} latest={picture?.takeOvers[0]} tests={commandCalled('Get-FailoverTest')} />
        )}
        {command !== undefined && (
          <CommandTable
            key={page}
            title={pages[page]}
            server={server}
            command={command}
            parameters={table?.parameters}
          />
        )}
        {page === 'account' && <AccountPage server={server} />}
        {page === 'commands' && <Commands server={server} commands={commands} place={detail} />}
      </main>
    </>
  );
}

/** From the part of the address behind the #, so that a page can be kept, and the browser's way back works. */
function usePlace(): readonly [page: keyof typeof pages, detail: string] {
  const [place, setPlace] = useState(location.hash);
  // At once: useEffect runs a frame later, and would miss a change in between.
  useLayoutEffect(() => {
    const read = (): void => setPlace(location.hash);
    addEventListener('hashchange', read);
    return () => removeEventListener('hashchange', read);
  }, []);
  const [, page = '', detail = ''] = /^#([^/]*)\/?(.*)$/.exec(place) ?? [];
  return [Object.hasOwn(pages, page) ? (page as keyof typeof pages) : 'overview', detail];
}

/** Asks until it has them: without them there is no table and no form. */
function useCommands(server: Server, isLoggedIn: boolean): readonly Command[] {
  const [commands, setCommands] = useState<readonly Command[]>([]);
  useEffect(() => {
    let isWanted = isLoggedIn;
    const ask = (): void => {
      // Whoever cannot be asked for long is not live either, and that is said.
      if (isWanted) server.commands().then(setCommands, () => setTimeout(ask, RETRY_MS));
    };
    ask();
    return () => {
      isWanted = false;
    };
  }, [server, isLoggedIn]);
  return commands;
}

interface Seen {
  readonly picture: ClusterPicture | undefined;
  readonly happenings: readonly Happening[];
}

/** Connects again and again while `isWatched`: somebody is logged in, and sees the page. */
function usePictures(server: Server, isWatched: boolean): Seen & { readonly fault: string } {
  const [seen, setSeen] = useState<Seen>({ picture: undefined, happenings: [] });
  const [fault, setFault] = useState('');
  useEffect(() => {
    if (!isWatched) return undefined;
    const onPicture = (picture: ClusterPicture): void => {
      setFault('');
      setSeen((before) => ({ picture, happenings: grown(before, picture) }));
    };
    const watch = new Watch(server, onPicture, setFault);
    return () => watch.stop();
  }, [server, isWatched]);
  return { ...seen, fault };
}

function grown({ picture: before, happenings }: Seen, after: ClusterPicture): readonly Happening[] {
  const news = before === undefined ? [] : happeningsBetween(before, after);
  return [...news.toReversed(), ...happenings].slice(0, MAX_HAPPENINGS);
}

class Watch {
  readonly #ending = new AbortController();

  constructor(server: Server, onPicture: (picture: ClusterPicture) => void, onFault: (fault: string) => void) {
    void this.#run(server, onPicture, onFault);
  }

  stop(): void {
    this.#ending.abort();
  }

  async #run(server: Server, onPicture: (picture: ClusterPicture) => void, onFault: (fault: string) => void) {
    const { signal } = this.#ending;
    while (!signal.aborted) {
      try {
        await server.watch(onPicture, signal);
      } catch (error) {
        if (signal.aborted) return;
        onFault(sentenceOf(error));
        if (error instanceof Refusal && error.status === 401) return;
      }
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
    }
  }
}

const place = document.getElementById('console');
if (place !== null) render(<Console />, place);
