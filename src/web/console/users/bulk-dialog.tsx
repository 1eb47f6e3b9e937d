/** Confirms an action on several users, shows its progress, and lists the failures and warnings by user. */
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Row } from '../../../admin/command.ts';
import { CommandLine } from '../../parts/copy.tsx';
import { useLostFocus } from '../../parts/focus.tsx';
import { commandLine, type Given } from '../command-line.ts';
import { textOf } from '../labels.ts';
import { Field } from '../parts/field.tsx';
import { PAGE_ROWS, Pager } from '../parts/list.tsx';
import { Progress } from '../parts/notices.tsx';
import type { Typed } from '../route.ts';
import { commandCalled, useSession } from '../session.ts';
import { givenOf } from '../task-input.ts';
import { type BulkAction, type BulkReport, runBulk } from './bulk-actions.ts';

const NAMED_USERS = 8;

interface DialogProps {
  readonly action: BulkAction;
  readonly users: readonly Row[];
  readonly onChanged: (users: readonly Row[]) => void;
  readonly onClose: () => void;
}

type Phase = 'confirming' | 'running' | 'stopping' | 'ended';

export function BulkDialog(props: DialogProps) {
  const { action, users, onChanged, onClose } = props;
  const { server, refresh } = useSession();
  const dialog = useRef<HTMLDialogElement>(null);
  const [stopper] = useState(() => new AbortController());
  const [phase, setPhase] = useState<Phase>('confirming');
  const [report, setReport] = useState<BulkReport>({ changed: [], failures: [], warnings: [] });
  useLayoutEffect(() => {
    const element = dialog.current;
    element?.showModal();
    return () => {
      stopper.abort();
      // Closing it, unlike removing it, returns the focus to the button that opened it.
      element?.close();
    };
  }, []);
  const run = async (given: Given): Promise<void> => {
    setPhase('running');
    const onProgress = (now: BulkReport): void => setReport({ ...now });
    const result = await runBulk(server, { command: action.command, given, users, signal: stopper.signal, onProgress });
    setPhase('ended');
    onChanged(result.changed);
    refresh();
    // A modal dialog would block the login form.
    if (result.isLoggedOut) onClose();
  };
  const leave = (event: Event): void => {
    // A second Escape closes the dialog whatever the page does.
    if (phase === 'confirming' || phase === 'ended' || !event.cancelable) return onClose();
    event.preventDefault();
    stopper.abort();
    setPhase('stopping');
  };
  const title = `${action.verb ?? action.label} ${users.length} ${users.length === 1 ? 'user' : 'users'}`;
  return (
    <dialog ref={dialog} aria-labelledby="bulk-title" onCancel={leave}>
      <h2 id="bulk-title">{title}</h2>
      {phase === 'confirming' ? (
        <Confirmation {...props} title={title} onConfirm={(given) => void run(given)} />
      ) : (
        <Results report={report} total={users.length} phase={phase} onLeave={leave} />
      )}
    </dialog>
  );
}

function Confirmation(props: DialogProps & { title: string; onConfirm: (given: Given) => void }) {
  const { action, users, title, onConfirm, onClose } = props;
  const properties = commandCalled(useSession(), action.command)?.parameters.properties ?? {};
  const [typed, setTyped] = useState<Typed>({});
  const given = { ...action.fixed, ...givenOf(properties, typed) };
  const names = users.slice(0, NAMED_USERS).map((user) => textOf(user['Identity']));
  const Identity = users.length === 1 ? names[0] : 'ADDRESS';
  const submit = (event: Event): void => {
    event.preventDefault();
    onConfirm(given);
  };
  return (
    <form class="task" onSubmit={submit}>
      <p class="quiet">{`${names.join(', ')}${users.length > names.length ? ` and ${users.length - names.length} more` : ''}`}</p>
      <p>{action.intro}</p>
      {action.fields?.map((field) => (
        <Field
          key={field.name}
          {...field}
          property={properties[field.name] ?? {}}
          value={typed[field.name] ?? ''}
          onType={(value) => setTyped((now) => ({ ...now, [field.name]: value }))}
        />
      ))}
      <div class="foot">
        <div class="actions">
          <button type="submit" class={action.isDestructive ? 'danger' : ''}>
            {title}
          </button>
          <button type="button" autofocus={action.fields === undefined} onClick={onClose}>
            Cancel
          </button>
        </div>
        <CommandLine line={commandLine(action.command, { Identity, ...given }, properties)} />
      </div>
    </form>
  );
}

interface ResultsProps {
  readonly report: BulkReport;
  readonly total: number;
  readonly phase: Phase;
  readonly onLeave: (event: Event) => void;
}

function Results({ report: { changed, failures, warnings }, total, phase, onLeave }: ResultsProps) {
  const button = useLostFocus<HTMLButtonElement>();
  const tried = changed.length + failures.length;
  const counts = `${changed.length} done, ${failures.length} failed`;
  const stopLabel = phase === 'stopping' ? 'Stopping…' : 'Stop';
  return (
    <div class="task results">
      <Progress
        line={
          phase === 'ended'
            ? `${counts}${tried < total ? `, ${total - tried} not tried` : ''}.`
            : `${tried} of ${total}. Keep this page open.`
        }
      />
      {phase === 'ended' && changed.length < total && <p>The remaining users stay selected.</p>}
      <Lines title="Failures" level="bad" lines={failures} />
      <Lines title="Warnings" level="weak" lines={warnings} />
      <div class="foot">
        <div class="actions">
          <button type="button" ref={button} onClick={onLeave}>
            {phase === 'ended' ? 'Close' : stopLabel}
          </button>
        </div>
      </div>
    </div>
  );
}

function Lines({ title, level, lines }: { title: string; level: string; lines: readonly string[] }) {
  const [page, setPage] = useState(0);
  if (lines.length === 0) return null;
  return (
    <>
      {lines.length > PAGE_ROWS && <Pager page={page} total={lines.length} onTurn={setPage} />}
      <ul class={`notice ${level}`} aria-label={title}>
        {lines.slice(page * PAGE_ROWS, (page + 1) * PAGE_ROWS).map((line, index) => (
          <li key={index}>{line}</li>
        ))}
      </ul>
    </>
  );
}
