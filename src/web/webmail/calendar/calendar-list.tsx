/** The sidebar's own and shared calendars, and which of them this browser shows. */
import { t } from '../../parts/texts/calendar.ts';
import { t as names } from '../../parts/texts/collections.ts';
import { t as mail } from '../../parts/texts/mail.ts';
import { useObserved } from '../client/observable.ts';
import { collectionCommands, createCollection } from '../collections/collection-commands.tsx';
import { type Collection, collections, colourOf, idOf, labelOf } from '../collections/collections.ts';
import { IconButton, MenuButton } from '../ui/controls.tsx';
import { isShown, setShown, shownCalendars } from './preferences.ts';

export function CalendarList({ hasTasks }: { hasTasks: boolean }) {
  const calendars = collections.ofKind('calendar');
  const tasksOnly = collections.taskLists.filter((list) => !calendars.some((each) => idOf(each) === idOf(list)));
  const { own = [], shared = [] } = Object.groupBy([...calendars, ...(hasTasks ? tasksOnly : [])], ({ isOwn }) =>
    isOwn ? 'own' : 'shared',
  );
  useObserved(shownCalendars);
  return (
    <>
      <div class="account-head">
        <span>{t.myCalendars}</span>
        <IconButton icon="plus" label={names.newCalendar} onClick={() => createCollection('calendar')} />
      </div>
      <Calendars calendars={own} />
      {shared.length > 0 && <div class="account-head">{t.sharedCalendars}</div>}
      <Calendars calendars={shared} />
      {!collections.isComplete && <p class="quiet inset">{t.sharedMissing}</p>}
    </>
  );
}

function Calendars({ calendars }: { calendars: readonly Collection[] }) {
  return calendars.map((calendar) => (
    <div key={idOf(calendar)} class="folder calendar-entry" style={{ '--colour': colourOf(calendar) }}>
      <label title={calendar.isOwn ? undefined : calendar.ownerAddress}>
        <input type="checkbox" checked={isShown(calendar)} onInput={() => setShown(calendar, !isShown(calendar))} />
        <span>{labelOf(calendar)}</span>
      </label>
      <MenuButton label={mail.optionsOf(labelOf(calendar))} items={collectionCommands(calendar)} />
    </div>
  ));
}
