/** Holds the dialog of the current task and the result of the last one. It outlives the row whose button started it. */
import { useLayoutEffect, useState } from 'preact/hooks';
import { shortened } from '../../parts/copy.tsx';
import { useSession } from '../session.ts';
import type { Task } from '../task.ts';
import { Mark } from './status.tsx';
import { type Outcome, TaskDialog } from './task-dialog.tsx';

interface HostProps {
  readonly task: Task | undefined;
  readonly address: string;
  readonly isLoggedIn: boolean;
  readonly onClose: () => void;
}

export function TaskHost({ task, address, isLoggedIn, onClose }: HostProps) {
  const { refresh } = useSession();
  const [last, setLast] = useState<Outcome>();
  useLayoutEffect(() => {
    // The browser's Back button leaves the page that the dialog belongs to.
    if (task !== undefined) onClose();
    setLast((outcome) => (outcome?.next === address ? outcome : undefined));
  }, [address]);
  useLayoutEffect(() => {
    if (task !== undefined) setLast(undefined);
  }, [task]);
  const end = (outcome: Outcome): void => {
    setLast(outcome);
    if (outcome.next === undefined || outcome.next === address) refresh();
    else location.hash = outcome.next;
  };
  return (
    <>
      {task !== undefined && <TaskDialog task={task} isShown={isLoggedIn} onEnd={end} onClose={onClose} />}
      <div role="status">
        {last !== undefined && (
          <div class="toast">
            <Mark level={last.level} />
            <div>
              {last.lines.map((line, index) => (
                <p key={index}>{line}</p>
              ))}
              <code>{shortened(last.commandLine)}</code>
            </div>
            <button type="button" class="small" onClick={() => setLast(undefined)}>
              Dismiss
            </button>
          </div>
        )}
      </div>
    </>
  );
}
