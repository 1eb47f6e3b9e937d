/** Creates, edits and deletes contacts. A conflict with another device keeps the form open with both changes. */
import { useState } from 'preact/hooks';
import { unlessGone } from '../../parts/saving.ts';
import { t as compose } from '../../parts/texts/compose.ts';
import { t } from '../../parts/texts/contacts.ts';
import { actionLabels, t as mail } from '../../parts/texts/mail.ts';
import { useEdited } from '../../self-service/forms.tsx';
import { callAction } from '../client/actions.ts';
import { isJmapError, JmapError } from '../client/responses.ts';
import type { EmailAddress } from '../client/types.ts';
import { bookOf, bookRef, type Row, syncBooks } from '../collections/address-books.ts';
import { type Collection, collections, mayWrite } from '../collections/collections.ts';
import { CollectionField } from '../collections/transfer-dialogs.tsx';
import { DialogForm } from '../ui/dialog-form.tsx';
import { confirmAction, openDialog } from '../ui/dialogs.tsx';
import { showError, showToast } from '../ui/toasts.tsx';
import { type Contact, contactFrom, EMPTY_CONTACT, newInvalidEmail } from './contact.ts';
import { ContactFields } from './contact-fields.tsx';

interface Version {
  readonly collection: Collection;
  readonly name: string;
  /** Null if the contact is not stored. */
  readonly etag: string | null;
  readonly contact: Contact;
}

/** Resolves with the version that was saved over, or undefined if the user cancels. */
export function editContact(version: Version, choices: Collection[] = []): Promise<Version | undefined> {
  const title = version.etag === null ? t.newContact : t.editContact;
  return openDialog<Version>(title, (close) => <ContactForm first={version} choices={choices} close={close} />);
}

export async function createContact(preferred: Collection | undefined, contact = EMPTY_CONTACT) {
  const choices = collections.ofKind('addressBook').filter(mayWrite);
  const collection = preferred && mayWrite(preferred) ? preferred : choices[0];
  if (collection === undefined) showError(collections.error);
  return (
    collection && (await editContact({ collection, name: `${crypto.randomUUID()}.vcf`, etag: null, contact }, choices))
  );
}

export async function addToContacts({ name, email }: EmailAddress, contact = contactFrom(name, email)): Promise<void> {
  await syncBooks(({ isOwn }) => isOwn);
  const rows = collections.ofKind('addressBook').flatMap((each) => (each.isOwn ? bookOf(each).rows : []));
  const known = rows.find(({ emails }) => emails.some((each) => each.toLowerCase() === email.toLowerCase()));
  if (known) showToast({ text: t.isKnown(email, known.label) });
  else if (await createContact(undefined, contact)) showToast({ text: t.saved });
}

/** Resolves with whether it was deleted. */
export async function deleteContact(collection: Collection, { name, etag, label }: Row): Promise<boolean> {
  if (!(await confirmAction(actionLabels.delete, t.confirmDelete(label), actionLabels.delete))) return false;
  try {
    await callAction('delete-contact', { collection: bookRef(collection), name, etag });
    return true;
  } catch (error) {
    showError(isJmapError(error, 'PreconditionFailed') ? refusal(t.notDeleted) : error);
    return false;
  } finally {
    await bookOf(collection).sync();
  }
}

function refusal(description: string): JmapError {
  return new JmapError({ type: 'refused', description }, 200, true);
}

function ContactForm({
  first,
  choices,
  close,
}: {
  first: Version;
  choices: Collection[];
  close: (saved?: Version) => void;
}) {
  const stored = { value: first.etag === null ? undefined : first.contact, version: first.etag };
  const { base, values: contact, ...edited } = useEdited(stored, first.contact);
  const [collection, setCollection] = useState(first.collection);
  const place = { collection: bookRef(collection), name: first.name };
  const save = async (): Promise<void> => {
    const invalid = newInvalidEmail(base.value ?? first.contact, contact);
    if (invalid) throw refusal(compose.invalidAddress(invalid));
    await edited.save({
      async read() {
        const found = await unlessGone(callAction('contact', place));
        return { value: found?.contact, version: found?.etag ?? null };
      },
      write: (own, { version: etag }) =>
        callAction('save-contact', { ...place, etag, key: crypto.randomUUID(), contact: own }),
    });
    await bookOf(collection).sync();
    close({ ...first, collection });
  };
  return (
    <DialogForm verb={mail.save} onSubmit={save} onCancel={() => close()}>
      <ContactFields contact={contact} onChange={edited.update} />
      {base.version === null && <CollectionField choices={choices} value={collection} onChange={setCollection} />}
    </DialogForm>
  );
}
