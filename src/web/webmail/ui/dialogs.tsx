/** Modal dialogs. The browser traps the focus, closes them on Escape, and returns the focus afterwards. */
import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { useBackButton } from '../../parts/back-button.ts';
import { t } from '../../parts/texts/common.ts';
import { useObserved, Value } from '../client/observable.ts';
import { isSignedIn } from '../client/transport.ts';
import { IconButton } from './controls.tsx';

interface DialogProps {
  readonly title: string;
  readonly onClose: () => void;
  readonly isWide?: boolean;
  readonly children: ComponentChildren;
}

export function Dialog({ title, onClose, isWide, children }: DialogProps) {
  const element = useRef<HTMLDialogElement>(null);
  // An open modal dialog would block the login form.
  const isShown = useObserved(isSignedIn).value;
  useLayoutEffect(() => {
    const dialog = element.current!;
    if (isShown) dialog.showModal();
    return () => dialog.close();
  }, [isShown]);
  useBackButton(isShown, onClose);
  return (
    <dialog ref={element} class={isWide ? 'modal modal-wide' : 'modal'} aria-label={title} onCancel={onClose}>
      <h2>{title}</h2>
      {children}
      <IconButton icon="close" label={t.close} onClick={onClose} />
    </dialog>
  );
}

const current = new Value<ComponentChildren>(null);

/** Opens a dialog from an event handler. Resolves with the argument of `close`, or undefined if it is cancelled. */
export function openDialog<T>(title: string, content: (close: (result?: T) => void) => ComponentChildren) {
  return new Promise<T | undefined>((resolve) => {
    const close = (result?: T): void => {
      // A slow request may finish after the user has opened another dialog.
      if (current.value === dialog) current.set(null);
      resolve(result);
    };
    const dialog = (
      <Dialog key={close} title={title} onClose={() => close()}>
        {content(close)}
      </Dialog>
    );
    current.set(dialog);
  });
}

/** Asks before an action that cannot be undone. */
export async function confirmAction(title: string, text: string, verb: string): Promise<boolean> {
  const result = await openDialog<boolean>(title, (close) => (
    <>
      <p>{text}</p>
      <div class="actions">
        <button type="button" onClick={() => close()}>
          {t.cancel}
        </button>
        <button type="submit" class="danger" onClick={() => close(true)}>
          {verb}
        </button>
      </div>
    </>
  ));
  return result === true;
}

export function CurrentDialog() {
  return <>{useObserved(current).value}</>;
}
