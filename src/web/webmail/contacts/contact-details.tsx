/** One contact, with its commands. Its texts come from anywhere, so links are built only with fixed schemes. */
import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { Icon } from '../../parts/icon.tsx';
import { locale } from '../../parts/texts/catalogue.ts';
import { t as compose } from '../../parts/texts/compose.ts';
import { t } from '../../parts/texts/contacts.ts';
import { actionLabels, t as mail } from '../../parts/texts/mail.ts';
import { t as sharing } from '../../parts/texts/sharing.ts';
import { callAction } from '../client/actions.ts';
import type { EmailAddress } from '../client/types.ts';
import { bookOf, bookRef, type Row } from '../collections/address-books.ts';
import { type Collection, mayWrite } from '../collections/collections.ts';
import { resolveGroup } from '../collections/groups.ts';
import { openComposer } from '../compose/composer.tsx';
import { formatAddress } from '../compose/draft/addresses.ts';
import { composeLimits } from '../compose/draft/limits.ts';
import { onePane } from '../list/list-controller.ts';
import { Avatar, IconButton } from '../ui/controls.tsx';
import { useShortcuts } from '../ui/shortcuts.ts';
import { showToast } from '../ui/toasts.tsx';
import { useLoaded } from '../ui/use-loaded.tsx';
import { type Contact, colleagueFrom } from './contact.ts';
import { addToContacts, deleteContact, editContact } from './contact-commands.tsx';
import { editGroup, GroupMembers } from './group-views.tsx';

interface DetailsProps {
  /** Undefined for the global address list. */
  readonly collection: Collection | undefined;
  readonly row: Row;
  readonly onClose: () => void;
}

export function ContactDetails({ collection, row, onClose }: DetailsProps) {
  const {
    name,
    label,
    emails: [email = ''],
  } = row;
  const { value: stored, status } = useLoaded(
    async (signal) => collection && callAction('contact', { collection: bookRef(collection), name }, { signal }),
    [row.etag],
  );
  const contact = collection ? stored?.contact : colleagueFrom(row);
  const body = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    if (onePane.matches) body.current?.focus();
  }, []);
  const isWritable = collection !== undefined && mayWrite(collection);
  const group = collection && row.members && resolveGroup(row, bookOf(collection).rows);
  const edit =
    isWritable && stored
      ? () => void (group ? editGroup(collection, row) : editContact({ collection, name, ...stored }))
      : undefined;
  const remove = isWritable
    ? () => void deleteContact(collection, row).then((isGone) => isGone && onClose())
    : undefined;
  useShortcuts({ e: edit, '#': remove, Delete: remove });
  const addressOf = (to: string) => ({ name: label === to ? null : label, email: to });
  const recipients = group?.addresses ?? (email ? [addressOf(email)] : []);
  const add = (): void => void addToContacts({ name: label, email }, contact);
  return (
    <>
      <div class="pane-bar">
        <IconButton icon="back" label={mail.back} onClick={onClose} />
        <div class="action-bar">
          {edit && <IconButton hasText icon="edit" label={t.edit} onClick={edit} />}
          {remove && <IconButton hasText icon="trash" label={actionLabels.delete} onClick={remove} />}
          {!collection && <IconButton hasText icon="plus" label={sharing.addTo.addressBook} onClick={add} />}
        </div>
      </div>
      <div class="reader-body" ref={body} tabIndex={-1}>
        <article class="contact">
          <div class="contact-head">
            <Portrait row={row} />
            <div>
              <h2>{label || t.noName}</h2>
              <p class="quiet">{[contact?.title, contact?.department, row.organisation].filter(Boolean).join(' · ')}</p>
            </div>
            {recipients.length > 0 && (
              <button type="button" onClick={() => writeTo(recipients, group?.unreachable)}>
                <Icon name="mail" /> {t.write}
              </button>
            )}
          </div>
          {contact && (
            <Facts contact={contact} office={row.profile?.office} onWrite={(to) => writeTo([addressOf(to)])} />
          )}
          {group && <GroupMembers group={group} />}
          {status}
        </article>
      </div>
    </>
  );
}

/** The initials stand in for a photo that is loading or offline. */
function Portrait({ row: { name, label, emails, profile } }: { row: Row }) {
  const { value } = useLoaded(
    async (signal) => profile?.photo && callAction('address-list-photo', { name }, { signal }),
    [profile?.photo?.tag],
  );
  if (value?.url) return <img class="avatar" alt="" src={value.url} />;
  return <Avatar address={{ name: label, email: emails[0] || label }} />;
}

function writeTo(recipients: readonly EmailAddress[], unreachable: readonly string[] = []): void {
  const warn = (text: string): void => void showToast({ text, isError: true });
  if (recipients.length > composeLimits.recipients) return warn(compose.tooManyRecipients(composeLimits.recipients));
  if (unreachable.length > 0) warn(compose.withoutAddress(unreachable.join(', ')));
  openComposer({ mode: 'mailto', url: `mailto:${encodeURIComponent(recipients.map(formatAddress).join(', '))}` });
}

interface FactsProps {
  readonly contact: Contact;
  readonly office: string | undefined;
  readonly onWrite: (email: string) => void;
}

function Facts({ contact, office, onWrite }: FactsProps) {
  const { emails, phones, addresses, url, birthday, nickname, note } = contact;
  const fact = (name: keyof typeof t.fields, value: ComponentChildren, type: keyof typeof t.types = 'other') =>
    value && (
      <div>
        <dt>{type === 'other' ? t.fields[name] : `${t.fields[name]} · ${t.types[type]}`}</dt>
        <dd>{value}</dd>
      </div>
    );
  const write = (email: string) => (
    <button type="button" class="bare" onClick={() => onWrite(email)}>
      {email}
    </button>
  );
  const dial = (number: string) => <a href={`tel:${number.replace(/\(0\)|[^\d+]/g, '')}`}>{number}</a>;
  const site = (
    <a href={/^https?:\/\//i.test(url) ? url : `https://${url}`} target="_blank" rel="noopener noreferrer">
      {url}
    </a>
  );
  return (
    <dl class="facts">
      {emails.map(({ type, value }) => fact('emails', value && write(value), type))}
      {phones.map(({ type, value }) => fact('phones', value && dial(value), type))}
      {addresses.map(({ type, street, postalCode, city, region, country }) =>
        fact('addresses', [street, `${postalCode} ${city}`.trim(), region, country].filter(Boolean).join('\n'), type),
      )}
      {fact('office', office)}
      {fact('url', url && site)}
      {fact('birthday', birthday && formatBirthday(birthday))}
      {fact('nickname', nickname)}
      {fact('note', note)}
    </dl>
  );
}

function formatBirthday(birthday: string): string {
  const year = birthday.startsWith('--') ? undefined : 'numeric';
  const date = new Date(year ? birthday : `2000${birthday.slice(1)}`);
  return date.toLocaleDateString(locale, { year, month: 'long', day: 'numeric', timeZone: 'UTC' });
}
