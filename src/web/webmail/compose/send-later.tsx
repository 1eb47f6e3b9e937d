/** The dialog that asks when a message shall be sent. */
import { locale } from '../../parts/texts/catalogue.ts';
import { t } from '../../parts/texts/compose.ts';
import { openDialog } from '../ui/dialogs.tsx';
import { localValue, suggestedTimes, utcValue } from './draft/send-times.ts';
import { longestHoldSeconds } from './identities.ts';
import type { OpenDraft } from './open-draft.ts';

const dayAndTime = new Intl.DateTimeFormat(locale, { weekday: 'short', hour: 'numeric', minute: '2-digit' });

export async function sendLater(open: OpenDraft): Promise<void> {
  if (open.obstacle) return open.report(open.obstacle);
  const latest = new Date(Date.now() + longestHoldSeconds(open.draft.from.accountId) * 1_000);
  const time = await openDialog<Date>(t.sendLater, (close) => <Times latest={latest} onChoose={close} />);
  if (time === undefined) return;
  // The dialog may have been open for long, and the server would send such a message at once.
  if (time <= new Date()) open.report(t.timeHasPassed);
  else await open.send(utcValue(time));
}

function Times({ latest, onChoose }: { latest: Date; onChoose: (time: Date) => void }) {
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
          defaultValue={localValue(times[0]![1])}
        />
      </label>
      <p class="quiet">{t.sendLaterHelp}</p>
      <div class="actions">
        <button type="submit">{t.schedule}</button>
      </div>
    </form>
  );
}
