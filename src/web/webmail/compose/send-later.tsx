/** The dialog that asks when a message shall be sent. */
import { formatDateTime, locale } from '../../parts/texts/catalogue.ts';
import { t } from '../../parts/texts/compose.ts';
import { openDialog } from '../ui/dialogs.tsx';
import { localValue, suggestedTimes, utcValue } from './draft/send-times.ts';
import { longestHoldSeconds } from './identities.ts';
import type { OpenDraft } from './open-draft.ts';

const dayAndTime = new Intl.DateTimeFormat(locale, { weekday: 'short', hour: 'numeric', minute: '2-digit' });

/** The time for which the draft was scheduled, unless it has passed. */
function plannedTime({ sync }: OpenDraft): Date | undefined {
  const time = new Date(sync.state.plannedAt ?? 0);
  return time > new Date() ? time : undefined;
}

export async function sendLater(open: OpenDraft): Promise<void> {
  if (open.obstacle) return open.report(open.obstacle);
  const latest = new Date(Date.now() + longestHoldSeconds(open.draft.from.accountId) * 1_000);
  const props = { latest, planned: plannedTime(open) };
  const time = await openDialog<Date>(t.sendLater, (close) => <Times {...props} onChoose={close} />);
  if (time !== undefined) await schedule(open, time);
}

async function schedule(open: OpenDraft, time: Date): Promise<void> {
  // The dialog may have been open for long, and the server would send such a message at once.
  if (time <= new Date()) open.report(t.timeHasPassed);
  else await open.send(utcValue(time));
}

/** Says that a message which the user has taken back no longer waits, and offers its time again. */
export function PlannedNotice({ open }: { open: OpenDraft }) {
  const time = plannedTime(open);
  if (time === undefined || open.isLocked) return null;
  return (
    <p class="notice weak">
      {t.notScheduled}{' '}
      <button type="button" class="small" onClick={() => void schedule(open, time)}>
        {t.scheduleFor(formatDateTime(time))}
      </button>
    </p>
  );
}

function Times(props: { latest: Date; planned: Date | undefined; onChoose: (time: Date) => void }) {
  const { latest, planned, onChoose } = props;
  const now = new Date();
  const times = suggestedTimes(now);
  const submit = (event: Event & { currentTarget: HTMLFormElement }): void => {
    event.preventDefault();
    onChoose(new Date(event.currentTarget.querySelector('input')!.value));
  };
  return (
    <form onSubmit={submit}>
      <div class="send-times">
        {times.map(([name, time]) => (
          <button key={name} type="button" onClick={() => onChoose(time)}>
            {t[name]} <span class="quiet">{dayAndTime.format(time)}</span>
          </button>
        ))}
      </div>
      <label class="field">
        {t.otherTime}
        <input
          type="datetime-local"
          required
          min={localValue(new Date(now.getTime() + 60_000))}
          max={localValue(latest)}
          defaultValue={localValue(planned ?? times[0]![1])}
        />
      </label>
      <p class="quiet">{t.sendLaterHelp}</p>
      <div class="actions">
        <button type="submit">{t.schedule}</button>
      </div>
    </form>
  );
}
