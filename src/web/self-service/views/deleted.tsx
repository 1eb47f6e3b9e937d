/** Mail, events and contacts that were deleted for good in a client, and that the server still keeps. */
import { useState } from 'preact/hooks';
import { BusyButton } from '../../parts/focus.tsx';
import { Icon } from '../../parts/icon.tsx';
import { Fault, PageHead } from '../../parts/layout.tsx';
import { t } from '../../parts/texts/settings.ts';
import { moment, shownFolder } from '../format.ts';
import { Answered, Outcome } from '../forms.tsx';
import type { Mailbox, OutputOf } from '../server.ts';
import { type Change, useAnswer, useChange } from '../state.ts';
import { type Filter, type Item, matching, restoreAll, useAllItems } from './deleted-list.ts';

const DAY_MS = 24 * 60 * 60_000;
const SHOWN_ITEMS = 1_000;
const NO_FILTER: Filter = { search: '', place: '', since: '', until: '' };

export function DeletedView({ mailbox: { retentionMs } }: { mailbox: Mailbox }) {
  const asked = useAnswer('deleted');
  const change = useChange(asked.reload);
  const days = Math.floor(retentionMs / DAY_MS);
  return (
    <>
      <PageHead
        title={t.deletedItems}
        about={days > 0 && days < 10_000 ? `${t.deletedAbout} ${t.keptFor(days)}` : t.deletedAbout}
      />
      <Outcome change={change} />
      <Answered asked={asked}>{(response) => <DeletedList first={response} change={change} />}</Answered>
    </>
  );
}

const keyOf = ({ folderId, uid }: Item): string => `${folderId}:${uid}`;

/**
 * Folders have the names that the webmail shows. A collection's path is `\Calendar` or `\Contacts`, followed by its
 * name unless it is the default one.
 */
function placeOf({ folderName, folderUses, kind }: Item): string {
  if (kind === undefined) return shownFolder(folderName, (_path, level) => folderUses?.[level]);
  const [, top, ...name] = folderName.split('\\');
  if (name.length > 0 && kind === 'object') return name.join('\\');
  return top === 'Calendar' ? t.defaultCalendar : t.defaultAddressBook;
}

async function restored(chosen: readonly Item[]): Promise<string> {
  const { restored: count, duplicates } = await restoreAll(chosen);
  const isLeft = count + duplicates < chosen.length && chosen.some(({ kind }) => kind === 'object');
  const places = count === 0 ? [] : [...new Set(chosen.map(placeOf))];
  return [
    t.restored(count),
    places.length > 0 && t.restoredTo(places),
    duplicates > 0 && t.wereCopies(duplicates),
    isLeft && t.notReplaced,
  ]
    .filter(Boolean)
    .join(' ');
}

function DeletedList({ first, change }: { first: OutputOf<'deleted'>; change: Change }) {
  const [filter, setFilter] = useState(NO_FILTER);
  const [picked, setPicked] = useState<ReadonlySet<string>>(new Set());
  const { items, next, isLoading = false, fault = '', load } = useAllItems(first, filter !== NO_FILTER);
  const shown = matching(items, filter, placeOf);
  const chosen = shown.filter((item) => picked.has(keyOf(item)));
  const restore = async (): Promise<string> => {
    const done = await restored(chosen);
    setPicked(new Set());
    return done;
  };
  if (items.length === 0) return <p class="panel empty">{t.nothingDeleted}</p>;
  const isAll = chosen.length > 0 && chosen.length === shown.length;
  return (
    <div class="panel">
      <div class="tools">
        <div class="search">
          <Icon name="search" />
          <input
            type="search"
            aria-label={t.search}
            placeholder={t.searchHint}
            value={filter.search}
            onInput={(event) => setFilter({ ...filter, search: event.currentTarget.value })}
          />
        </div>
        <div class="actions">
          <button type="button" onClick={() => setPicked(new Set(isAll ? [] : shown.map(keyOf)))}>
            {isAll ? t.selectNone : t.selectAll}
          </button>
          <BusyButton class="primary" isBusy={change.isBusy || chosen.length === 0} onClick={() => change.run(restore)}>
            {chosen.length > 0 ? t.restoreSome(chosen.length) : t.restore}
          </BusyButton>
        </div>
      </div>
      <Filters filter={filter} items={items} onChange={setFilter} />
      <Fault text={fault} />
      {next !== null && (
        <p class="notice weak">
          {t.onlyNewest(items.length)}{' '}
          <BusyButton class="small" isBusy={isLoading} onClick={load}>
            {t.loadOlder}
          </BusyButton>
        </p>
      )}
      {shown.length === 0 && next === null && <p class="empty">{t.noMatch}</p>}
      <ul class="items">
        {shown.slice(0, SHOWN_ITEMS).map((item) => (
          <DeletedItem
            key={keyOf(item)}
            item={item}
            isPicked={picked.has(keyOf(item))}
            onToggle={() => setPicked(picked.symmetricDifference(new Set([keyOf(item)])))}
          />
        ))}
      </ul>
      {shown.length > SHOWN_ITEMS && <p class="empty">{t.moreMatch(shown.length - SHOWN_ITEMS)}</p>}
    </div>
  );
}

function Filters({
  filter,
  items,
  onChange,
}: {
  filter: Filter;
  items: readonly Item[];
  onChange: (next: Filter) => void;
}) {
  const places = [...new Set([filter.place, ...items.map(placeOf)])].filter(Boolean).sort();
  const bound = (name: keyof Filter) => ({
    value: filter[name],
    onInput: ({ currentTarget: { value } }: { currentTarget: { value: string } }) =>
      onChange({ ...filter, [name]: value }),
  });
  return (
    <div class="tools filters">
      <label>
        {t.formerFolder}
        <select {...bound('place')}>
          <option value="">{t.anyFolder}</option>
          {places.map((place) => (
            <option key={place} value={place}>
              {place}
            </option>
          ))}
        </select>
      </label>
      <label>
        {t.deletedSince}
        <input type="date" {...bound('since')} />
      </label>
      <label>
        {t.deletedUntil}
        <input type="date" {...bound('until')} />
      </label>
    </div>
  );
}

function DeletedItem({ item, isPicked, onToggle }: { item: Item; isPicked: boolean; onToggle: () => void }) {
  const { subject, from, kind, removedMs } = item;
  return (
    <li>
      <label class="pick">
        <input type="checkbox" checked={isPicked} onChange={onToggle} />
        <span>
          <strong>{kind === 'collection' ? t.wholeCollection(subject) : subject || t.noSubject}</strong>
          <span class="quiet">
            {from !== '' && <bdi>{from} · </bdi>}
            {t.deletedFrom(placeOf(item), moment(removedMs))}
          </span>
        </span>
      </label>
    </li>
  );
}
