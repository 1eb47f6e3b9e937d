/** The part of the share dialog that publishes a calendar at a secret URL, and renews or ends that. */
import { useId, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { Copyable } from '../../parts/copy.tsx';
import { BusyButton } from '../../parts/focus.tsx';
import { Fault } from '../../parts/layout.tsx';
import { Conflict, saveOver } from '../../parts/saving.ts';
import { t as common } from '../../parts/texts/common.ts';
import { t } from '../../parts/texts/publishing.ts';
import { ChoiceField, useConfirmation } from '../../self-service/forms.tsx';
import type { OutputOf } from '../../self-service/server.ts';
import { callAction } from '../client/actions.ts';
import { useRequest } from '../ui/dialog-form.tsx';
import { type Collection, refOf } from './collections.ts';

type State = OutputOf<'publication'>;
type Published = NonNullable<State['published']>;
type Detail = Published['detail'];

export function PublishSection({ shown }: { shown: Collection }) {
  const [state, setState] = useState<State>();
  const { fault, run } = useRequest();
  const id = useId();
  useLayoutEffect(() => run(() => callAction('publication', { collection: refOf(shown) }).then(setState)), []);
  return (
    <section class="publishing" aria-labelledby={id}>
      <h3 id={id}>{t.title}</h3>
      <Fault text={fault} />
      {state && <PublishForm shown={shown} first={state} />}
    </section>
  );
}

/** Only one dialog can be open, so a step that ends a link is confirmed in place. */
type Step = 'renew' | 'end';

function storedOf(found: Published | null) {
  return { value: found ? { detail: found.detail } : undefined, version: found?.detail ?? null, found };
}
type Stored = ReturnType<typeof storedOf>;

function PublishForm({ shown, first }: { shown: Collection; first: State }) {
  const { isAllowed, confirmsPassword } = first;
  const collection = refOf(shown);
  const [published, setPublished] = useState(first.published);
  const [detail, setDetail] = useState<Detail>(published?.detail ?? 'freeBusy');
  const [{ step, message }, setStatus] = useState<{ step?: Step; message: string }>({ message: '' });
  const { isBusy, fault, run } = useRequest();
  const confirmation = useConfirmation({ confirmsPassword, address: shown.ownerAddress });
  const form = useRef<HTMLFormElement>(null);
  const show = (message: string, step?: Step): void => {
    setStatus({ message, ...(step && { step }) });
    // The button that has the focus may disappear.
    form.current?.focus();
  };
  const change = async (): Promise<void> => {
    if (step === 'end') {
      await callAction('unpublish', { collection });
      setPublished(null);
      return show(t.ended);
    }
    const request = { collection, detail, renews: step === 'renew', ...confirmation.take() };
    const read = async () => storedOf((await callAction('publication', { collection })).published);
    const write = (_own: object, { version }: Stored) =>
      callAction('publish', { ...request, version }).then(setPublished);
    await saveOver<object, Stored>(storedOf(published), { detail }, { read, write }, ({ found }) => {
      setPublished(found);
      if (found && detail === published?.detail) setDetail(found.detail);
      show('');
      throw new Conflict(found ? t.changedElsewhere(t.details[found.detail]) : t.endedElsewhere);
    });
    show(step ? t.renewed : published === null ? t.published : published.detail === detail ? '' : t.saved);
  };
  const verb = step ? t[step] : isAllowed && verbFor(published, detail);
  const submit = (event: Event): void => {
    event.preventDefault();
    if (verb) run(change);
  };
  return (
    <form ref={form} tabIndex={-1} onSubmit={submit}>
      <p class="quiet">{isAllowed ? t.about : published ? t.suspended : t.forbidden}</p>
      {published?.path && <Copyable text={location.origin + published.path} what={t.link} />}
      {isAllowed && <ChoiceField label={t.shows} choices={detailChoices()} value={detail} onChange={setDetail} />}
      {verb && step !== 'end' && confirmation.field}
      <Fault text={fault} />
      <p role="status">{message}</p>
      <div class="actions">
        {step && <Action label={common.cancel} onClick={() => show('')} />}
        {!step && published && isAllowed && <Action label={t.renew} onClick={() => show(t.confirmRenew, 'renew')} />}
        {!step && published && <Action label={t.end} onClick={() => show(t.confirmEnd, 'end')} />}
        {verb && (
          <BusyButton type="submit" isBusy={isBusy}>
            {verb}
          </BusyButton>
        )}
      </div>
    </form>
  );
}

function Action({ label, onClick }: { label: string; onClick: () => void }) {
  return (
    <button type="button" onClick={onClick}>
      {label}
    </button>
  );
}

function detailChoices(): [Detail, string][] {
  return Object.entries(t.details) as [Detail, string][];
}

/** Undefined if there is nothing to submit. */
function verbFor(published: Published | null, detail: Detail): string | undefined {
  if (published === null) return t.publish;
  if (published.detail !== detail) return t.apply;
  return published.path === null ? t.show : undefined;
}
