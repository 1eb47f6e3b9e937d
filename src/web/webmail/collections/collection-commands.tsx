/** Creates, renames, colours and deletes calendars and address books. */
import { useState } from 'preact/hooks';
import { t } from '../../parts/texts/collections.ts';
import { actionLabels, t as mail } from '../../parts/texts/mail.ts';
import { t as sharing } from '../../parts/texts/sharing.ts';
import { TextField } from '../../self-service/forms.tsx';
import { callAction } from '../client/actions.ts';
import type { Command } from '../ui/controls.tsx';
import { DialogForm } from '../ui/dialog-form.tsx';
import { confirmAction, openDialog } from '../ui/dialogs.tsx';
import { showError } from '../ui/toasts.tsx';
import { COLOURS, type Collection, collections, colourOf, labelOf, mayWrite, refOf } from './collections.ts';
import { openShares } from './share-dialog.tsx';
import { openExport, openImport } from './transfer-dialogs.tsx';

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
    access === 'manage' && { icon: 'group', label: sharing.share, onClick: () => openShares(collection) },
    mayWrite(collection) && { icon: 'tray', label: sharing.import, onClick: () => openImport(collection) },
    access !== 'freeBusy' && { icon: 'download', label: sharing.export, onClick: () => openExport(collection) },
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
  const submit = () =>
    save(values)
      .then(() => collections.refresh())
      .then(close);
  const setName = (displayName: string): void => setValues({ ...values, displayName });
  return (
    <DialogForm verb={mail.save} onSubmit={submit} onCancel={close}>
      <TextField label={mail.name} required maxLength={200} value={values.displayName} onChange={setName} />
      {values.colour !== undefined && (
        <Swatches value={values.colour} onChange={(colour) => setValues({ ...values, colour })} />
      )}
    </DialogForm>
  );
}

export function Swatches({ value, onChange }: { value: string; onChange: (colour: string) => void }) {
  return (
    <div class="swatches" role="radiogroup" aria-label={t.colour}>
      {COLOURS.map((colour, at) => (
        <input
          key={colour}
          type="radio"
          name="colour"
          aria-label={t.colourNames[at]}
          style={{ '--colour': colour }}
          checked={colour === value}
          onInput={() => onChange(colour)}
        />
      ))}
    </div>
  );
}
