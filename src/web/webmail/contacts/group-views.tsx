/** A contact group's members, and the form that creates or changes a group. */
import { useState } from 'preact/hooks';
import { t } from '../../parts/texts/groups.ts';
import { t as mail } from '../../parts/texts/mail.ts';
import { useEdited } from '../../self-service/forms.tsx';
import { callAction } from '../client/actions.ts';
import { bookOf, bookRef, type Row } from '../collections/address-books.ts';
import type { Collection } from '../collections/collections.ts';
import { type Group, memberKey, memberUri } from '../collections/groups.ts';
import { DialogForm } from '../ui/dialog-form.tsx';
import { openDialog } from '../ui/dialogs.tsx';

/** The search reaches the others. */
const LISTED_CONTACTS = 200;

export function GroupMembers({ group: { addresses, unreachable } }: { group: Group }) {
  const members = [...addresses, ...unreachable.map((name) => ({ name, email: t.noAddress }))];
  return (
    <ul class="group-members" aria-label={t.members}>
      {members.map(({ name, email }, index) => (
        <li key={index}>
          <bdi>{name ?? email}</bdi> {name !== null && <bdi class="quiet">{email}</bdi>}
        </li>
      ))}
    </ul>
  );
}

/** Resolves with the name of the saved object, or undefined if the user cancels. */
export function editGroup(collection: Collection, row?: Row): Promise<string | undefined> {
  return openDialog<string>(row ? t.editGroup : t.newGroup, (close) => <GroupForm {...{ collection, row, close }} />);
}

interface FormProps {
  readonly collection: Collection;
  readonly row: Row | undefined;
  readonly close: (name?: string) => void;
}

function storedOf(row: Row | undefined) {
  return { value: row && { label: row.label, members: row.members ?? [] }, version: row?.etag ?? null };
}

function GroupForm({ collection, row, close }: FormProps) {
  const { base, values, update, ...edited } = useEdited(storedOf(row), { label: '', members: [] as readonly string[] });
  const [book, before, { label, members }] = [bookOf(collection), base.value?.members ?? [], values];
  const [name] = useState(row?.name ?? `${crypto.randomUUID()}.vcf`);
  const save = async (): Promise<void> => {
    // Only the differences are sent, because the row of a very large group lacks some members.
    const add = members.filter((uri) => !before.includes(uri));
    const remove = before.filter((uri) => !members.includes(uri));
    const request = { collection: bookRef(collection), name, label, add, remove };
    await edited.save({
      async read() {
        await book.sync();
        if (book.error !== undefined) throw book.error;
        return storedOf(book.rows.find((each) => each.name === name));
      },
      write: (_own, { version: etag }) =>
        callAction('save-contact-group', { ...request, etag, key: crypto.randomUUID() }),
    });
    await book.sync();
    close(name);
  };
  return (
    <DialogForm verb={mail.save} onSubmit={save} onCancel={() => close()}>
      <label class="field">
        {t.name}
        <input
          required
          pattern=".*\S.*"
          maxLength={256}
          value={label}
          onInput={(event) => update({ label: event.currentTarget.value })}
        />
      </label>
      <MemberChoice {...{ collection, before, members }} onChange={(chosen) => update({ members: chosen })} />
    </DialogForm>
  );
}

interface ChoiceProps {
  readonly collection: Collection;
  readonly before: readonly string[];
  readonly members: readonly string[];
  readonly onChange: (members: readonly string[]) => void;
}

function MemberChoice({ collection, before, members, onChange }: ChoiceProps) {
  const [search, setSearch] = useState('');
  const [earlier, chosen] = [new Set(before.map(memberKey)), new Set(members.map(memberKey))];
  const rank = ({ uid = '' }: Row): number => Number(!earlier.has(memberKey(uid)));
  const people = bookOf(collection)
    .search(search)
    .filter((row) => row.members === undefined);
  const toggle = (uid: string): void => {
    const others = members.filter((uri) => memberKey(uri) !== memberKey(uid));
    onChange(others.length < members.length ? others : [...members, memberUri(uid)]);
  };
  return (
    <>
      <label class="field">
        {t.findMembers}
        <input
          type="search"
          value={search}
          onInput={(event) => setSearch(event.currentTarget.value)}
          onKeyDown={(event) => event.key === 'Enter' && event.preventDefault()}
        />
      </label>
      <div class="group-choice">
        {people
          .sort((a, b) => rank(a) - rank(b))
          .slice(0, LISTED_CONTACTS)
          .map(({ name, uid = '', label, emails }) => (
            <label key={name}>
              <input type="checkbox" checked={chosen.has(memberKey(uid))} onChange={() => toggle(uid)} />
              <span class="named">
                <bdi>{label}</bdi> <bdi class="quiet">{emails[0] ?? t.noAddress}</bdi>
              </span>
            </label>
          ))}
        {people.length === 0 && <p class="quiet">{t.nobodyFound}</p>}
      </div>
      <p class="quiet" aria-live="polite">
        {t.memberCount(members.length)}
      </p>
    </>
  );
}
