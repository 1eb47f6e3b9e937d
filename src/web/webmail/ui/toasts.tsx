/** Short notices at the bottom of the page, optionally with an undo button. */
import { t } from '../../parts/texts/common.ts';
import { useObserved, Value } from '../client/observable.ts';
import { errorText } from '../client/responses.ts';
import { limits } from '../limits.ts';
import { IconButton } from './controls.tsx';

export interface Toast {
  readonly text: string;
  readonly undo?: (() => void) | undefined;
  /** An error stays until it is closed. */
  readonly isError?: boolean;
  /** `Infinity` keeps it until it is closed. The default is extended while the pointer or the focus is on a toast. */
  readonly durationMs?: number;
  /** The duration starts when this resolves. */
  readonly after?: Promise<void>;
}

const toasts = new Value<readonly Toast[]>([]);

function dismiss(toast: Toast): void {
  toasts.set(toasts.value.filter((other) => other !== toast));
}

/** Returns the function that closes it. */
export function showToast(toast: Toast): () => void {
  const { durationMs = toast.isError ? Infinity : limits.toastMs } = toast;
  toasts.set([...toasts.value, toast].slice(-limits.toasts));
  const expire = (): void => {
    const isInUse = toasts.value.includes(toast) && document.querySelector('.snackbar:is(:hover, :focus-within)');
    if (isInUse && toast.durationMs === undefined) setTimeout(expire, durationMs);
    else dismiss(toast);
  };
  if (durationMs !== Infinity) void Promise.resolve(toast.after).then(() => setTimeout(expire, durationMs));
  return () => dismiss(toast);
}

export function showError(error: unknown): void {
  showToast({ text: errorText(error), isError: true });
}

/** The default is the latest toast that offers it. */
export function undo(toast = toasts.value.findLast((each) => each.undo)): void {
  if (toast === undefined) return;
  dismiss(toast);
  toast.undo?.();
}

export function Toasts() {
  return (
    <section class="snackbars" aria-label={t.notifications} aria-live="polite">
      {useObserved(toasts).value.map((toast) => (
        <div key={toast} class="snackbar" role={toast.isError ? 'alert' : 'status'}>
          <p>{toast.text}</p>
          {toast.undo && (
            <button type="button" onClick={() => undo(toast)}>
              {t.undo}
            </button>
          )}
          <IconButton icon="close" label={t.close} onClick={() => dismiss(toast)} />
        </div>
      ))}
    </section>
  );
}
