/** Every command there is, with search; one that is chosen shows its form. */
import { useState } from 'preact/hooks';
import { CommandForm } from './command-form.tsx';
import { formIn } from './form-links.tsx';
import type { Command, Server } from './server.ts';

/** `place`: a command, and what is filled in already, as in the page's address. */
export function Commands({ server, commands, place }: { server: Server; commands: readonly Command[]; place: string }) {
  const [wanted, setWanted] = useState('');
  const { name, typed } = formIn(place);
  const chosen = commands.find((command) => command.name === name);
  const found = commands.filter(({ name: each, synopsis }) =>
    `${each} ${synopsis}`.toLowerCase().includes(wanted.toLowerCase()),
  );
  if (chosen !== undefined) return <CommandForm key={place} server={server} command={chosen} known={typed} />;
  return (
    <>
      <h2>Commands</h2>
      <div class="tools">
        <label>
          Search <input type="search" value={wanted} onInput={(event) => setWanted(event.currentTarget.value)} />
        </label>
      </div>
      <ul class="commands">
        {found.map((command) => (
          <li key={command.name}>
            <a href={`#commands/${command.name}`}>{command.name}</a>
            <p>{command.synopsis}</p>
          </li>
        ))}
      </ul>
    </>
  );
}
