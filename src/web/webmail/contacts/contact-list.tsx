/** The scrolling list of contacts. It renders only the visible rows. */
import { useLayoutEffect, useRef } from 'preact/hooks';
import { t as names } from '../../parts/texts/collections.ts';
import { t } from '../../parts/texts/contacts.ts';
import { t as groups } from '../../parts/texts/groups.ts';
import { Avatar } from '../ui/controls.tsx';
import { navigateTo } from '../ui/routes.ts';
import { useShortcuts } from '../ui/shortcuts.ts';
import { keySteps, remToPx, revealRow, useVirtualizer } from '../ui/use-virtualizer.ts';
import { ADDRESS_LIST, contactsUrl } from './route.ts';
import type { ListedRow } from './search.ts';

const ROW_PX = remToPx(3.5);

interface Props {
  readonly rows: readonly ListedRow[];
  /** The address book of the open contact. */
  readonly bookId: string;
  readonly openName: string | null;
  readonly isSearch: boolean;
}

export function ContactList({ rows, bookId, openName, isSearch }: Props) {
  const scroller = useRef<HTMLDivElement>(null);
  const { items, firstIndex } = useVirtualizer(scroller, rows.length, ROW_PX);
  const openIndex = rows.findIndex((row) => row.name === openName && row.bookId === bookId);
  const tabStop = items.some(({ index }) => index === openIndex) ? openIndex : firstIndex;
  // A row can take the focus only after the scrolling has rendered it.
  const wantsFocus = useRef(false);
  useLayoutEffect(() => {
    if (openIndex >= 0) revealRow(scroller.current!, openIndex, ROW_PX);
  }, [openName, openIndex >= 0]);
  useLayoutEffect(() => {
    const link = scroller.current?.querySelector<HTMLElement>('[aria-current]');
    if (!wantsFocus.current || !link) return;
    link.focus({ preventScroll: true });
    wantsFocus.current = false;
  });
  const step = (distance: number): void => {
    const row = rows[Math.max(0, Math.min(rows.length - 1, openIndex + distance))];
    if (row === undefined || row === rows[openIndex]) return;
    wantsFocus.current = true;
    navigateTo(contactsUrl(row.bookId, row.name), 'replaceState');
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    const distance = keySteps[event.key];
    if (distance === undefined || event.altKey || event.metaKey) return;
    event.preventDefault();
    step(distance);
  };
  useShortcuts({ j: () => step(1), k: () => step(-1) });
  return (
    <div class="rows" ref={scroller}>
      <ul aria-label={names.addressBook} style={{ height: `${rows.length * ROW_PX}px` }} onKeyDown={onKeyDown}>
        {items.map(({ index, start }) => {
          const { name, label, organisation, emails, phones, members, profile, bookId: ownId } = rows[index]!;
          const detail = [
            members ? groups.group : (emails[0] ?? phones[0]),
            profile?.department ?? organisation,
            isSearch && ownId === ADDRESS_LIST && t.addressList,
          ].filter((text) => text && text !== label);
          return (
            <li
              key={`${ownId} ${name}`}
              class="mail-row contact-row"
              aria-posinset={index + 1}
              aria-setsize={rows.length}
              style={{ top: `${start}px`, height: `${ROW_PX}px` }}
            >
              <a
                href={contactsUrl(ownId, name)}
                aria-current={index === openIndex ? 'true' : undefined}
                tabIndex={index === tabStop ? 0 : -1}
              >
                <Avatar address={{ name: label, email: emails[0] ?? label }} />
                <bdi class="named">{label || t.noName}</bdi>
                <bdi class="named quiet">{detail.join(' · ')}</bdi>
              </a>
            </li>
          );
        })}
      </ul>
    </div>
  );
}
