/** The form of a dialog. It stays open, with its input, while a request runs and after it has failed. */
import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import { BusyButton } from '../../parts/focus.tsx';
import { Fault } from '../../parts/layout.tsx';
import { t } from '../../parts/texts/common.ts';
import { errorText } from '../client/responses.ts';
import { showError } from './toasts.tsx';

interface DialogFormProps {
  readonly verb: string;
  readonly onSubmit: () => Promise<unknown>;
  readonly onCancel: () => void;
  readonly children: ComponentChildren;
}

export function DialogForm({ verb, onSubmit, onCancel, children }: DialogFormProps) {
  const { isBusy, fault, run } = useRequest();
  const submit = (event: Event): void => {
    event.preventDefault();
    run(onSubmit);
  };
  return (
    <form onSubmit={submit}>
      {children}
      <div class="dialog-foot">
        <Fault text={fault} />
        <div class="actions">
          <button type="button" onClick={onCancel}>
            {t.cancel}
          </button>
          <BusyButton type="submit" isBusy={isBusy}>
            {verb}
          </BusyButton>
        </div>
      </div>
    </form>
  );
}

/** `fault` is the text of the last request's error, or empty. After its component has gone, a toast shows the error. */
export function useRequest() {
  const [status, setStatus] = useState({ isBusy: false, fault: '' });
  const closing = useClosingSignal();
  const fail = (error: unknown): void => {
    if (!closing.aborted) setStatus({ isBusy: false, fault: errorText(error) });
    else if (!(error instanceof DOMException && error.name === 'AbortError')) showError(error);
  };
  const run = (work: () => Promise<unknown>): void => {
    setStatus({ isBusy: true, fault: '' });
    work().then(() => setStatus({ isBusy: false, fault: '' }), fail);
  };
  return { ...status, run };
}

/** It aborts when the component is removed. */
export function useClosingSignal(): AbortSignal {
  const [closing] = useState(() => new AbortController());
  useLayoutEffect(() => () => closing.abort(), []);
  return closing.signal;
}
