/** The fields of the contact form. */
import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { Icon } from '../../parts/icon.tsx';
import { t } from '../../parts/texts/contacts.ts';
import { CheckField, TextField } from '../../self-service/forms.tsx';
import { IconButton } from '../ui/controls.tsx';
import { type Contact, type TextName, withText } from './contact.ts';

type Type = keyof typeof t.types;
type Address = Contact['addresses'][number];

const PLACES = ['postalCode', 'city', 'region', 'country'] as const;
const EMPTY_ADDRESS: Address = { type: 'work', street: '', postalCode: '', city: '', region: '', country: '' };
/** A leap year stands in for an unknown one. */
const ANY_YEAR = '2000';

export function ContactFields({ contact, onChange }: { contact: Contact; onChange: (contact: Contact) => void }) {
  const field = (name: TextName) => ({
    label: t.fields[name],
    value: contact[name],
    onChange: (text: string) => onChange(withText(contact, name, text)),
  });
  const pairs = (...names: TextName[]) => (
    <div class="pair">
      {names.map((name) => (
        <TextField key={name} autoComplete="off" {...field(name)} />
      ))}
    </div>
  );
  const values = (name: 'emails' | 'phones', type: Type) => (
    <Entries
      name={name}
      entries={contact[name]}
      empty={{ type, value: '' }}
      onChange={(list) => onChange({ ...contact, [name]: list })}
    >
      {(entry, label, set) => (
        <input
          type="text"
          inputMode={name === 'emails' ? 'email' : 'tel'}
          autoComplete="off"
          autoCapitalize="none"
          spellcheck={false}
          aria-label={label}
          value={entry.value}
          onInput={(event) => set({ value: event.currentTarget.value })}
        />
      )}
    </Entries>
  );
  return (
    <div class="contact-fields">
      {pairs('givenName', 'familyName', 'organisation', 'title')}
      {values('emails', 'work')}
      {values('phones', 'mobile')}
      <Entries
        name="addresses"
        entries={contact.addresses}
        empty={EMPTY_ADDRESS}
        onChange={(addresses) => onChange({ ...contact, addresses })}
      >
        {(address, label, set) => (
          <fieldset class="pair" aria-label={label}>
            <TextField label={t.fields.street} rows={2} value={address.street} onChange={(street) => set({ street })} />
            {PLACES.map((name) => (
              <TextField
                key={name}
                label={t.fields[name]}
                value={address[name]}
                onChange={(text) => set({ [name]: text })}
              />
            ))}
          </fieldset>
        )}
      </Entries>
      <TextField rows={2} {...field('note')} />
      <details class="section">
        <summary>{t.moreFields}</summary>
        {pairs('fullName', 'nickname', 'prefix', 'suffix', 'middleName', 'department', 'url')}
        <Birthday {...field('birthday')} />
      </details>
    </div>
  );
}

interface EntriesProps<T> {
  readonly name: keyof typeof t.add;
  readonly entries: readonly T[];
  readonly empty: T;
  readonly onChange: (entries: T[]) => void;
  readonly children: (entry: T, label: string, set: (change: Partial<T>) => void) => ComponentChildren;
}

function Entries<T extends { type: Type }>({ name, entries, empty, onChange, children }: EntriesProps<T>) {
  const element = useRef<HTMLDivElement>(null);
  const focused = useRef('');
  useLayoutEffect(() => {
    if (focused.current) element.current?.querySelector<HTMLElement>(focused.current)?.focus();
    focused.current = '';
  });
  const resize = (list: T[], selector: string): void => {
    focused.current = selector;
    onChange(list);
  };
  const types: Type[] = name === 'phones' ? (Object.keys(t.types) as Type[]) : ['work', 'home', 'other'];
  return (
    <div class="entries" ref={element}>
      {name !== 'addresses' && entries.length > 0 && <p>{t.fields[name]}</p>}
      {entries.map((entry, index) => {
        const label = `${t.fields[name]} ${index + 1}`;
        const set = (change: object): void => onChange(entries.with(index, { ...entry, ...change }));
        return (
          <div key={index} class="entry" data-label={t.fields[name]}>
            {children(entry, label, set)}
            <select
              aria-label={t.typeOf(label)}
              value={entry.type}
              onInput={(event) => set({ type: event.currentTarget.value })}
            >
              {[...new Set([...types, entry.type])].map((type) => (
                <option key={type} value={type}>
                  {t.types[type]}
                </option>
              ))}
            </select>
            <IconButton
              icon="close"
              label={t.remove(label)}
              onClick={() => resize(entries.toSpliced(index, 1), '.bare')}
            />
          </div>
        );
      })}
      <button
        type="button"
        class="bare"
        onClick={() => resize([...entries, empty], ':scope > div:last-of-type :is(input, textarea)')}
      >
        <Icon name="plus" /> {t.add[name]}
      </button>
    </div>
  );
}

function Birthday({ label, value, onChange }: { label: string; value: string; onChange: (value: string) => void }) {
  const hasNoYear = value.startsWith('--');
  const date = hasNoYear ? ANY_YEAR + value.slice(1) : value;
  const set = (day: string, omitsYear: boolean): void => onChange(omitsYear && day ? `-${day.slice(-6)}` : day);
  return (
    <div class="pair">
      <label class="field">
        {label}
        <input
          type="date"
          max="9999-12-31"
          value={date}
          onInput={({ currentTarget: input }) => set(input.value, hasNoYear && input.value.startsWith(ANY_YEAR))}
        />
      </label>
      {value && <CheckField label={t.withoutYear} value={hasNoYear} onChange={(omitsYear) => set(date, omitsYear)} />}
    </div>
  );
}
