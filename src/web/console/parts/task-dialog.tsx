/**
 * The dialog that runs a task. It shows the equivalent shell command as the fields are filled in. Before it runs the
 * command it shows what needs confirmation: possible data loss, or a setting that another administrator has changed.
 */
import type { ComponentChild } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Row } from '../../../admin/command.ts';
import { CommandLine } from '../../parts/copy.tsx';
import { BusyButton } from '../../parts/focus.tsx';
import { Fault } from '../../parts/layout.tsx';
import { commandLine, type Given } from '../command-line.ts';
import { labelOf } from '../labels.ts';
import { cautionsAbout, whyStale } from '../preview.ts';
import type { Typed } from '../route.ts';
import { type Command, errorMessageOf } from '../server.ts';
import { commandCalled, useSession } from '../session.ts';
import type { FieldSpec, Task } from '../task.ts';
import { changesOf, currentText, faultIn, givenOf, rebased } from '../task-input.ts';
import { Field } from './field.tsx';
import { Progress, Warnings } from './notices.tsx';
import type { Level } from './status.tsx';

export interface Outcome {
  readonly level: Level;
  readonly lines: readonly string[];
  readonly commandLine: string;
  /** The page to open. */
  readonly next?: string | undefined;
}

interface DialogProps {
  readonly task: Task;
  /** False while the login is shown, which a modal dialog would block. */
  readonly isShown: boolean;
  readonly onEnd: (outcome: Outcome) => void;
  readonly onClose: () => void;
}

export function TaskDialog(props: DialogProps) {
  const { task, isShown, onClose } = props;
  const command = commandCalled(useSession(), task.command);
  const dialog = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => {
    const element = dialog.current;
    if (isShown) element?.showModal();
    // Closing it, unlike removing it, returns the focus to the button that opened it.
    return () => element?.close();
  }, [isShown]);
  return (
    <dialog ref={dialog} aria-labelledby="task-title" onCancel={onClose}>
      <h2 id="task-title">{task.title ?? task.label}</h2>
      {task.subject && <p class="quiet">{task.subject}</p>}
      {command && <TaskForm {...props} command={command} />}
    </dialog>
  );
}

function TaskForm(props: DialogProps & { command: Command }) {
  const { command, onClose } = props;
  const [task, setTask] = useState(props.task);
  const { properties } = command.parameters;
  const [typed, setTyped] = useState<Typed>(task.initial ?? {});
  const [fileNames, setFileNames] = useState<Typed>({});
  const changes = changesOf(task, properties, typed);
  const given = { ...task.fixed, ...changes };
  const line = commandLine(command.name, { ...given, ...givenOf(properties, fileNames) }, properties);
  const rebase = (now: Row): void => {
    const next = rebased(task, properties, typed, now);
    setTask(next.task);
    setTyped(next.typed);
  };
  const { cautions, isConfirming, fault, fail, progress, run } = useRun({ ...props, task, rebase }, given, line);
  const submit = (event: Event): void => {
    event.preventDefault();
    const wrong = faultIn(task, typed);
    if (wrong !== undefined) fail(wrong);
    else if (task.current !== undefined && Object.keys(changes).length === 0) onClose();
    else if (progress === undefined) void run();
  };
  const hasFields = (task.fields ?? []).length > 0;
  return (
    <form class="task" onSubmit={submit}>
      {task.intro && <p>{task.intro}</p>}
      <Sections task={task}>
        {(field) => (
          <Field
            key={field.name}
            {...fieldOf(task, command, field, typed[field.name])}
            onType={(value, fileName = '') => {
              setTyped((now) => ({ ...now, [field.name]: value }));
              setFileNames((now) => ({ ...now, [field.name]: fileName }));
            }}
          />
        )}
      </Sections>
      <div class="foot">
        <Warnings lines={cautions} />
        <Fault text={fault} />
        {progress !== undefined && <Progress line={progress} />}
        <div class="actions">
          <BusyButton type="submit" class={task.isDestructive ? 'danger' : ''} isBusy={progress !== undefined}>
            {isConfirming ? 'Confirm' : (task.submit ?? 'Save')}
          </BusyButton>
          <button type="button" autofocus={task.isDestructive === true && !hasFields} onClick={onClose}>
            {progress === undefined ? 'Cancel' : 'Continue in the background'}
          </button>
        </div>
        <CommandLine line={line} />
      </div>
    </form>
  );
}

function Sections({ task, children: render }: { task: Task; children: (field: FieldSpec) => ComponentChild }) {
  const { fields = [] } = task;
  const inSection = (title?: string) => fields.filter(({ section }) => section === title);
  const isSet = (field: FieldSpec): boolean => !['', 'false'].includes(currentText(task, field));
  return (
    <>
      {inSection().map(render)}
      {[...new Set(fields.flatMap(({ section }) => section ?? []))].map((title) => (
        <details key={title} class="section" open={inSection(title).some(isSet)}>
          <summary>{title}</summary>
          {inSection(title).map(render)}
        </details>
      ))}
    </>
  );
}

function fieldOf(task: Task, command: Command, field: FieldSpec, typed: string | undefined) {
  const { name, label = labelOf(name, command.name) } = field;
  const property = command.parameters.properties[name] ?? {};
  const isRequired = field.isRequired ?? command.parameters.required?.includes(name) ?? false;
  const current = currentText(task, field);
  if (property.type === 'boolean') {
    const shown = current === '' ? property : { ...property, default: current === 'true' };
    return { ...field, label, isRequired, property: shown, value: typed ?? '' };
  }
  const first = current === '' && typeof property.default === 'string' ? property.default : current;
  const unset = first === '' && task.initial?.[name] === undefined ? (field.unset ?? 'Select…') : undefined;
  return { ...field, label, isRequired, property, unset, value: typed ?? first };
}

interface RunProps extends DialogProps {
  readonly command: Command;
  /** Called with the object as another administrator has left it. */
  readonly rebase: (now: Row) => void;
}

/** A command's last lines say what it has done. */
const KEPT_LINES = 10;

/** `progress` is undefined while nothing runs. */
function useRun({ task, command, onEnd, onClose, rebase }: RunProps, given: Given, line: string) {
  const { server } = useSession();
  const [cautions, setCautions] = useState<readonly string[]>([]);
  const [fault, setFault] = useState('');
  const [progress, setProgress] = useState<string>();
  const [isConfirming, setIsConfirming] = useState(false);
  const isOpen = useRef(true);
  const hasForce = Object.hasOwn(command.parameters.properties, 'Force');
  const ask = () => cautionsAbout(server, task, given, hasForce);
  useLayoutEffect(
    () => () => {
      isOpen.current = false;
    },
    [],
  );
  useEffect(() => {
    const isComplete = (command.parameters.required ?? []).every((name) => Object.hasOwn(given, name));
    // An edit has no consequence until a field is changed.
    if (hasForce && isComplete && task.current === undefined)
      ask().then(
        ({ lines }) => setCautions(lines),
        (error: unknown) => setFault(errorMessageOf(error)),
      );
  }, []);
  const fail = (text: string): void =>
    isOpen.current ? setFault(text) : onEnd({ level: 'bad', lines: [text], commandLine: line });
  const run = async (): Promise<void> => {
    setFault('');
    setProgress('');
    try {
      const stale = await whyStale(server, task);
      if (stale !== undefined) return fail(stale);
      const { lines: now, changed } = await ask();
      if (changed !== undefined) rebase(changed);
      if (changed !== undefined || now.some((caution) => !cautions.includes(caution))) {
        setIsConfirming(true);
        if (isOpen.current) return setCautions(now);
        return onEnd({ level: 'weak', lines: ['Nothing was changed: this needs confirmation.'], commandLine: line });
      }
      const parameters = hasForce ? { ...given, Force: true } : given;
      let said: readonly string[] = [];
      const onProgress = (text: string): void => {
        said = [...said, text].slice(-KEPT_LINES);
        setProgress(text);
      };
      const { rows, warnings = [] } = await server.run(command.name, parameters, { onProgress });
      const row = rows[0] ?? {};
      const failure = task.failure?.(row);
      if (failure !== undefined) return fail(failure);
      const done = typeof task.done === 'string' ? task.done : task.done(row, { rows, lines: [...said, ...warnings] });
      const next = isOpen.current ? task.next?.(given, row) : undefined;
      if (isOpen.current) onClose();
      onEnd({ level: warnings.length > 0 ? 'weak' : 'good', lines: [done, ...warnings], commandLine: line, next });
    } catch (error) {
      fail(errorMessageOf(error));
    } finally {
      setProgress(undefined);
    }
  };
  return { cautions, isConfirming, fault, fail, progress, run };
}
