/** The objects that a command returns, as a table with search and pages. Everything in it is text, whoever typed it. */
import { useEffect, useState } from 'preact/hooks';
import { type Answer, type Command, type Server, sentenceOf, type Value } from './server.ts';

const ROWS_ON_A_PAGE = 50;

/** What a command has warned of, or left out of its list. */
export function Warnings({ answer: { warnings = [] } }: { answer: Answer }) {
  if (warnings.length === 0) return null;
  return (
    <div role="alert">
      {warnings.map((line, index) => (
        <div key={index}>{line}</div>
      ))}
    </div>
  );
}

export function ObjectsTable({ command, answer }: { command: Command; answer: Answer }) {
  const { rows, warnings = [] } = answer;
  const isWhole = !warnings.some((line) => line.startsWith('Not shown'));
  const [wanted, setWanted] = useState('');
  const [page, setPage] = useState(0);
  const columns = command.table.length > 0 ? command.table : command.columns.map(({ name }) => name);
  const found = rows.filter((row) =>
    columns.some((name) => textOf(row[name]).toLowerCase().includes(wanted.toLowerCase())),
  );
  const last = Math.max(0, Math.ceil(found.length / ROWS_ON_A_PAGE) - 1);
  const shown = Math.min(page, last);
  if (rows.length === 0) return <p class="quiet">Nothing is there.</p>;
  return (
    <>
      <div class="tools">
        <label>
          Search <input type="search" value={wanted} onInput={(event) => setWanted(event.currentTarget.value)} />
        </label>
        <span role="status">
          {found.length === rows.length
            ? `${rows.length} ${isWhole ? 'in all' : 'shown'}`
            : `${found.length} of ${rows.length}`}
        </span>
        {last > 0 && (
          <span class="pages">
            <button type="button" disabled={shown === 0} onClick={() => setPage(shown - 1)}>
              Back
            </button>
            {` ${shown + 1} of ${last + 1} `}
            <button type="button" disabled={shown === last} onClick={() => setPage(shown + 1)}>
              Next
            </button>
          </span>
        )}
      </div>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: what scrolls must be reached by the keyboard */}
      <section class="wide" tabIndex={0} aria-label={command.name}>
        <table>
          <thead>
            <tr>
              {columns.map((name) => (
                <th key={name} scope="col">
                  {name}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {found.slice(shown * ROWS_ON_A_PAGE, (shown + 1) * ROWS_ON_A_PAGE).map((row, index) => (
              <tr key={index}>
                {columns.map((name) => (
                  <td key={name}>{textOf(row[name])}</td>
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      </section>
    </>
  );
}

function textOf(value: Value | undefined): string {
  if (value === null || value === undefined) return '';
  if (typeof value === 'boolean') return value ? 'Yes' : 'No';
  return typeof value === 'object' ? value.join(', ') : String(value);
}

/** A table that is asked for when it is opened, and again by a button. */
export function CommandTable(props: {
  title: string;
  server: Server;
  command: Command;
  parameters: Readonly<Record<string, unknown>> | undefined;
}) {
  const { title, server, command, parameters } = props;
  const [answer, setAnswer] = useState<Answer>();
  const [fault, setFault] = useState('');
  const load = async (): Promise<void> => {
    try {
      setAnswer(await server.run(command.name, parameters ?? {}));
      setFault('');
    } catch (error) {
      setFault(sentenceOf(error));
    }
  };
  useEffect(() => void load(), [server, command]);
  return (
    <>
      <h2>
        {title}{' '}
        <button type="button" class="again" onClick={() => void load()}>
          Look again
        </button>
      </h2>
      {fault !== '' && <p role="alert">{fault}</p>}
      {answer !== undefined && <Warnings answer={answer} />}
      {answer === undefined ? (
        fault === '' && <p class="quiet">One moment …</p>
      ) : (
        <ObjectsTable command={command} answer={answer} />
      )}
    </>
  );
}
