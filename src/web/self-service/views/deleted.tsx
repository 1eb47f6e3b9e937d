/** Mail, events and contacts that were deleted for good in a client, and that the server still keeps. */
import { useState } from 'preact/hooks';
import { BusyButton } from '../../parts/focus.tsx';
import { Icon } from '../../parts/icon.tsx';
import { PageHead } from '../../parts/layout.tsx';
import { t } from '../../parts/texts/settings.ts';
import { moment, shownFolder } from '../format.ts';
import { Answered, Outcome } from '../forms.tsx';
import { ask, type Mailbox, type OutputOf } from '../server.ts';
import { type Change, useAnswer, useChange } from '../state.ts';

type Item = OutputOf<'deleted'>['items'][number];

const DAY_MS = 24 * 60 * 60_000;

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
      <Answered asked={asked}>{(response) => <DeletedList {...response} change={change} />}</Answered>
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

function DeletedList({ items, isCut, change }: OutputOf<'deleted'> & { change: Change }) {
  const [search, setSearch] = useState('');
  const [picked, setPicked] = useState<ReadonlySet<string>>(new Set());
  const words = search.toLowerCase().split(/\s+/);
  const shown = items.filter((item) =>
    words.every((word) =>
      `${item.subject} ${item.from} ${item.folderName} ${placeOf(item)}`.toLowerCase().includes(word),
    ),
  );
  const chosen = shown.filter((item) => picked.has(keyOf(item)));
  const restore = async (): Promise<string> => {
    const { restored } = await ask('restore', { items: chosen.map(({ folderId, uid }) => ({ folderId, uid })) });
    setPicked(new Set());
    const isLeft = restored < chosen.length && chosen.some(({ kind }) => kind === 'object');
    const places = restored === 0 ? [] : [...new Set(chosen.map(placeOf))];
    return [t.restored(restored), places.length > 0 && t.restoredTo(places), isLeft && t.notReplaced]
      .filter(Boolean)
      .join(' ');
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
            value={search}
            onInput={(event) => setSearch(event.currentTarget.value)}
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
      {isCut && <p class="notice weak">{t.onlyNewest(items.length)}</p>}
      {shown.length === 0 && <p class="empty">{t.noMatch}</p>}
      <ul class="items">
        {shown.map((item) => (
          <DeletedItem
            key={keyOf(item)}
            item={item}
            isPicked={picked.has(keyOf(item))}
            onToggle={() => setPicked(picked.symmetricDifference(new Set([keyOf(item)])))}
          />
        ))}
      </ul>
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
