/** Every command that the role allows, with search. Each has a form. */
import { useState } from 'preact/hooks';
import { Fault, PageHead } from '../../parts/layout.tsx';
import { searchCommands } from '../command-search.ts';
import { Search } from '../parts/list.tsx';
import type { PageProps } from '../parts/page.tsx';
import { addressOf } from '../route.ts';
import { commandCalled, mayRun, useSession } from '../session.ts';
import { CommandForm } from './command-form.tsx';

export function CommandsPage({ detail, query }: PageProps) {
  const session = useSession();
  const [wanted, setWanted] = useState('');
  const chosen = commandCalled(session, detail);
  if (chosen !== undefined) {
    const { name, synopsis, permission } = chosen;
    return (
      <>
        <PageHead title={name} parent={['#commands', 'Commands']} about={synopsis} />
        {mayRun(session, name) ? (
          <CommandForm command={chosen} known={query} />
        ) : (
          <Fault text={`This command requires the role ${permission}. Your role is ${session.role}.`} />
        )}
      </>
    );
  }
  const found = searchCommands(session.commands, wanted).filter(({ name }) => mayRun(session, name));
  return (
    <>
      <PageHead title="Commands" about="Every shell command that your role allows, as a form." />
      <div class="panel">
        <div class="tools">
          <Search text={wanted} onType={setWanted} />
          <span class="pager" role="status">{`${found.length} ${found.length === 1 ? 'command' : 'commands'}`}</span>
        </div>
        <ul class="commands">
          {found.map(({ name, synopsis }) => (
            <li key={name}>
              <a href={addressOf('commands', name)}>{name}</a>
              <p class="quiet">{synopsis}</p>
            </li>
          ))}
        </ul>
      </div>
    </>
  );
}
