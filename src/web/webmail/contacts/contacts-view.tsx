/** The contacts view: address books, the list of one of them and a contact, as the URL selects them. */
import { useLayoutEffect, useMemo, useState } from 'preact/hooks';
import { Icon, type IconName } from '../../parts/icon.tsx';
import { t as names } from '../../parts/texts/collections.ts';
import { t as common } from '../../parts/texts/common.ts';
import { t } from '../../parts/texts/contacts.ts';
import { t as groups } from '../../parts/texts/groups.ts';
import { actionLabels, t as mail } from '../../parts/texts/mail.ts';
import { useObserved } from '../client/observable.ts';
import { addressList, bookOf } from '../collections/address-books.ts';
import { collectionCommands, createCollection } from '../collections/collection-commands.tsx';
import { type Collection, collections, idOf, labelOf, mayWrite, useCollections } from '../collections/collections.ts';
import { SectionFrame } from '../section-frame.tsx';
import { listShortcuts } from '../shortcut-help.tsx';
import { type Command, IconButton, MenuButton } from '../ui/controls.tsx';
import { Pending, Placeholder } from '../ui/placeholder.tsx';
import { navigateTo } from '../ui/routes.ts';
import { SearchField } from '../ui/search-field.tsx';
import { useShortcuts } from '../ui/shortcuts.ts';
import { EMPTY_CONTACT } from './contact.ts';
import { createContact } from './contact-commands.tsx';
import { ContactDetails } from './contact-details.tsx';
import { ContactList } from './contact-list.tsx';
import { editGroup } from './group-views.tsx';
import { ADDRESS_LIST, contactsUrl } from './route.ts';
import { useSearch } from './search.ts';

function showShortcuts(): void {
  const moving = { '/': t.search, 'j k': t.nextPrevious, 'u Esc': mail.back };
  listShortcuts({ c: t.newContact, ...moving, e: t.edit, '#': actionLabels.delete });
}

const focusFirst = (): void => document.querySelector<HTMLElement>('.contact-row a')?.focus();

export function ContactsView({ address }: { address: string }) {
  const route = new URLSearchParams(address.slice('#contacts'.length));
  const books = useCollections().ofKind('addressBook');
  const bookId = route.get('book') ?? (books[0] ? idOf(books[0]) : '');
  const collection = books.find((each) => idOf(each) === bookId);
  const title = collection ? labelOf(collection) : bookId === ADDRESS_LIST ? t.addressList : names.addressBook;
  const [search, setSearch] = useState('');
  const create = async (): Promise<void> => {
    const saved = await createContact(collection, {
      ...EMPTY_CONTACT,
      emails: [{ type: 'work', value: '' }],
      phones: [{ type: 'mobile', value: '' }],
    });
    if (saved) navigateTo(contactsUrl(idOf(saved.collection), saved.name));
  };
  const onSearch = (text: string): void => {
    setSearch(text);
    // On a phone the open contact covers the results.
    navigateTo(contactsUrl(bookId), 'replaceState');
  };
  useShortcuts({ c: () => void create(), '?': showShortcuts });
  return (
    <SectionFrame
      section="contacts"
      title={title}
      primary={{ icon: 'plus', label: t.newContact, onClick: () => void create() }}
      tools={<SearchField label={t.search} text={search} onChange={onSearch} onSubmit={focusFirst} />}
      onShortcuts={showShortcuts}
      sidebarLabel={t.addressBooks}
      sidebar={(close) => (
        <Books
          books={books}
          currentId={search ? '' : bookId}
          onOpen={() => {
            close();
            setSearch('');
          }}
        />
      )}
    >
      <main class="panes" data-reading={route.has('contact')}>
        <h1 class="unseen">{title}</h1>
        {collection || bookId === ADDRESS_LIST ? (
          <Panes {...{ collection, bookId, title, search }} openName={route.get('contact')} />
        ) : collections.all ? (
          <Placeholder icon="group" title={t.bookGone}>
            <a href="#contacts">{names.addressBook}</a>
          </Placeholder>
        ) : (
          <Pending error={collections.error} onRetry={() => void collections.refresh()} />
        )}
      </main>
    </SectionFrame>
  );
}

function Books({ books, currentId, onOpen }: { books: Collection[]; currentId: string; onOpen: () => void }) {
  const link = (id: string, icon: IconName, label: string, items: (Command | false)[]) => (
    <li key={id} class="folder address-book">
      <a href={contactsUrl(id)} aria-current={id === currentId ? 'page' : undefined} onClick={onOpen}>
        <Icon name={icon} /> <span>{label}</span>
      </a>
      <MenuButton label={t.bookActions(label)} items={items} />
    </li>
  );
  const links = (isOwn: boolean) =>
    books
      .filter((book) => book.isOwn === isOwn)
      .map((book) => link(idOf(book), isOwn ? 'user' : 'group', labelOf(book), collectionCommands(book)));
  return (
    <>
      <div class="account-head">
        <span>{t.addressBooks}</span>
        <IconButton icon="plus" label={names.newAddressBook} onClick={() => createCollection('addressBook')} />
      </div>
      <ul>{links(true)}</ul>
      <p class="account-head">{t.sharedBooks}</p>
      <ul>{[link(ADDRESS_LIST, 'globe', t.addressList, []), ...links(false)]}</ul>
    </>
  );
}

interface PanesProps {
  /** Undefined for the global address list. */
  readonly collection: Collection | undefined;
  readonly bookId: string;
  readonly title: string;
  readonly search: string;
  readonly openName: string | null;
}

function Panes({ collection, bookId, title, search, openName }: PanesProps) {
  const book = useObserved(collection ? bookOf(collection) : addressList);
  const sync = (): void => void book.sync();
  // The global address list has no sync token among the collections, so it is asked whenever they are.
  useLayoutEffect(sync, [bookId, collection?.syncToken ?? collections.version]);
  const own = useMemo(() => book.rows.map((row) => ({ ...row, bookId })), [book.rows, bookId]);
  const found = useSearch(search.trim());
  const { rows, isLoaded, error } = found ?? { rows: own, isLoaded: book.isLoaded, error: book.error };
  const open = book.rows.find(({ name }) => name === openName);
  const close = (): void => navigateTo(contactsUrl(bookId));
  useShortcuts({ u: close, Escape: close });
  return (
    <>
      <section class="list-pane" aria-label={title}>
        <div class="pane-bar">
          <strong>{found ? mail.results : title}</strong>
          {!found && !(collection && mayWrite(collection)) && <span class="badge">{mail.readOnly}</span>}
          <span class="quiet" aria-live="polite">
            {isLoaded ? t.count(rows.length) : common.loading}
          </span>
          {collection && mayWrite(collection) && (
            <IconButton
              icon="group"
              label={groups.newGroup}
              onClick={() => void editGroup(collection).then((name) => name && navigateTo(contactsUrl(bookId, name)))}
            />
          )}
        </div>
        <ContactList
          key={search || bookId}
          isSearch={found !== undefined}
          rows={rows}
          bookId={bookId}
          openName={openName}
        />
        {(error !== undefined || (!isLoaded && rows.length === 0)) && (
          <Pending error={error} onRetry={found ? () => void found.sync() : sync} />
        )}
        {isLoaded && error === undefined && rows.length === 0 && (
          <Placeholder icon={search ? 'search' : 'group'} title={search ? t.noResults : t.isEmpty} />
        )}
      </section>
      <section class="reader-pane" aria-label={t.contact}>
        {open ? (
          <ContactDetails key={`${bookId} ${open.name}`} collection={collection} row={open} onClose={close} />
        ) : (
          <Placeholder icon="user" title={openName !== null && book.isLoaded ? t.contactGone : t.nothingOpen}>
            {openName !== null && <a href={contactsUrl(bookId)}>{mail.back}</a>}
          </Placeholder>
        )}
      </section>
    </>
  );
}
