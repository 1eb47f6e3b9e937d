/** Creates, edits and deletes contacts. A conflict with another device keeps the form open with both changes. */
import { useState } from 'preact/hooks';
import { t as compose } from '../../parts/texts/compose.ts';
import { t } from '../../parts/texts/contacts.ts';
import { actionLabels, t as mail } from '../../parts/texts/mail.ts';
import { callAction } from '../client/actions.ts';
import { isJmapError, JmapError } from '../client/responses.ts';
import type { EmailAddress } from '../client/types.ts';
import { bookOf, bookRef, type Row, syncBooks } from '../collections/address-books.ts';
import { type Collection, collections, mayWrite } from '../collections/collections.ts';
import { CollectionField } from '../collections/transfer-dialogs.tsx';
import { DialogForm } from '../ui/dialog-form.tsx';
import { confirmAction, openDialog } from '../ui/dialogs.tsx';
import { showError, showToast } from '../ui/toasts.tsx';
import { type Contact, contactFrom, EMPTY_CONTACT, mergeContacts, newInvalidEmail } from './contact.ts';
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
  const [base, setBase] = useState(first);
  const [contact, setContact] = useState(first.contact);
  const place = { collection: bookRef(base.collection), name: base.name };
  const rebase = async (): Promise<JmapError> => {
    const current = await callAction('contact', place).catch((error: unknown) => {
      if (!isJmapError(error, 'ObjectNotFound')) throw error;
    });
    setBase({ ...base, ...(current ?? { etag: null }) });
    if (current) setContact((own) => mergeContacts(base.contact, own, current.contact));
    return refusal(current ? t.changedElsewhere : t.deletedElsewhere);
  };
  const save = async (): Promise<void> => {
    const invalid = newInvalidEmail(base.contact, contact);
    if (invalid) throw refusal(compose.invalidAddress(invalid));
    try {
      await callAction('save-contact', { ...place, etag: base.etag, key: crypto.randomUUID(), contact });
    } catch (error) {
      throw isJmapError(error, 'PreconditionFailed', 'ObjectNotFound') ? await rebase() : error;
    }
    await bookOf(base.collection).sync();
    close(base);
  };
  return (
    <DialogForm verb={mail.save} onSubmit={save} onCancel={() => close()}>
      <ContactFields contact={contact} onChange={setContact} />
      {base.etag === null && (
        <CollectionField
          choices={choices}
          value={base.collection}
          onChange={(collection) => setBase({ ...base, collection })}
        />
      )}
    </DialogForm>
  );
}
