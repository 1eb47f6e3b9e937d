/** Creates, renames, colours and deletes calendars and address books. */
import { useState } from 'preact/hooks';
import { BusyButton } from '../../parts/focus.tsx';
import { Fault } from '../../parts/layout.tsx';
import { t } from '../../parts/texts/collections.ts';
import { t as common } from '../../parts/texts/common.ts';
import { actionLabels, t as mail } from '../../parts/texts/mail.ts';
import { TextField } from '../../self-service/forms.tsx';
import { callAction } from '../client/actions.ts';
import { errorText } from '../client/responses.ts';
import type { Command } from '../ui/controls.tsx';
import { confirmAction, openDialog } from '../ui/dialogs.tsx';
import { showError } from '../ui/toasts.tsx';
import { COLOURS, type Collection, collections, colourOf, labelOf, refOf } from './collections.ts';

interface Appearance {
  readonly displayName: string;
  /** Only calendars have one. */
  readonly colour?: string;
}

export function createCollection(kind: Collection['kind']): void {
  const own = collections.ofKind(kind).filter((each) => each.isOwn);
  if (own[0] === undefined) return;
  const collection = { owner: own[0].owner, kind, name: crypto.randomUUID() };
  const initial = { displayName: '', ...(kind === 'calendar' && { colour: COLOURS[own.length % COLOURS.length]! }) };
  const title = kind === 'calendar' ? t.newCalendar : t.newAddressBook;
  askAppearance(title, initial, (given) => callAction('create-collection', { collection, ...given }));
}

/** For the menu of a collection. */
export function collectionCommands(collection: Collection): (Command | false)[] {
  const { kind, name, access, isOwn } = collection;
  const title = kind === 'calendar' ? t.nameAndColour : mail.rename;
  const displayName = isOwn ? labelOf(collection) : collection.displayName;
  const initial = { displayName, ...(kind === 'calendar' && { colour: colourOf(collection) }) };
  const save = (given: Appearance) => callAction('change-collection', { collection: refOf(collection), ...given });
  const remove = (): void => void deleteCollection(collection).catch(showError);
  return [
    access === 'manage' && { icon: 'edit', label: title, onClick: () => askAppearance(title, initial, save) },
    access === 'manage' && name !== 'default' && { icon: 'trash', label: actionLabels.delete, onClick: remove },
  ];
}

async function deleteCollection(collection: Collection): Promise<void> {
  const question = collection.kind === 'calendar' ? t.confirmDeleteCalendar : t.confirmDeleteAddressBook;
  if (!(await confirmAction(actionLabels.delete, question(labelOf(collection)), actionLabels.delete))) return;
  await callAction('delete-collection', { collection: refOf(collection) });
  await collections.refresh();
}

type Save = (appearance: Appearance) => Promise<unknown>;

function askAppearance(title: string, initial: Appearance, save: Save): void {
  void openDialog(title, (close) => <AppearanceForm initial={initial} save={save} close={() => close()} />);
}

function AppearanceForm({ initial, save, close }: { initial: Appearance; save: Save; close: () => void }) {
  const [values, setValues] = useState(initial);
  const [{ isBusy, fault }, setStatus] = useState({ isBusy: false, fault: '' });
  const submit = (event: Event): void => {
    event.preventDefault();
    setStatus({ isBusy: true, fault: '' });
    save(values)
      .then(() => collections.refresh())
      .then(close, (error: unknown) => setStatus({ isBusy: false, fault: errorText(error) }));
  };
  const setName = (displayName: string): void => setValues({ ...values, displayName });
  return (
    <form onSubmit={submit}>
      <TextField label={mail.name} required maxLength={200} value={values.displayName} onChange={setName} />
      {values.colour !== undefined && (
        <div class="swatches" role="radiogroup" aria-label={t.colour}>
          {COLOURS.map((colour, at) => (
            <input
              key={colour}
              type="radio"
              name="colour"
              aria-label={t.colourNames[at]}
              style={{ '--colour': colour }}
              checked={colour === values.colour}
              onInput={() => setValues({ ...values, colour })}
            />
          ))}
        </div>
      )}
      <Fault text={fault} />
      <div class="actions">
        <button type="button" onClick={close}>
          {common.cancel}
        </button>
        <BusyButton type="submit" isBusy={isBusy}>
          {mail.save}
        </BusyButton>
      </div>
    </form>
  );
}
