/** Shows scheduled messages: as a list in the sidebar, and as a notice in the message. */
import { Icon } from '../../parts/icon.tsx';
import { formatDateTime } from '../../parts/texts/catalogue.ts';
import { t as common } from '../../parts/texts/common.ts';
import { t } from '../../parts/texts/compose.ts';
import { session } from '../client/jmap.ts';
import { openDialog } from '../ui/dialogs.tsx';
import { openComposer } from './composer.tsx';
import { cancelScheduled, type Scheduled, useScheduled, useScheduledList } from './scheduled.ts';

async function edit(scheduled: Scheduled): Promise<void> {
  const { accountId, emailId, sendAt: plannedAt } = scheduled;
  if (await cancelScheduled(scheduled, 'drafts')) openComposer({ mode: 'draft', accountId, emailId, plannedAt });
}

export function ScheduledNotice({ accountId, emailId }: { accountId: string; emailId: string }) {
  const scheduled = useScheduled(accountId).find((each) => each.emailId === emailId);
  if (scheduled === undefined) return null;
  return (
    <div class="letter-notice weak">
      <Icon name="clock" />
      <p>{t.scheduledFor(formatDateTime(scheduled.sendAt))}</p>
      <button type="button" class="small" onClick={() => void edit(scheduled)}>
        {t.cancelSending}
      </button>
    </div>
  );
}

export function ScheduledButton({ accountId, onOpen }: { accountId: string; onOpen: () => void }) {
  const { length } = useScheduledList(accountId);
  const open = (): void => {
    onOpen();
    void openDialog(t.scheduled, (close) => <ScheduledList accountId={accountId} close={close} />);
  };
  return length === 0 ? null : (
    <button type="button" class="scheduled-button" onClick={open}>
      <Icon name="clock" /> {t.scheduled} <b>{length}</b>
    </button>
  );
}

function ScheduledList({ accountId, close }: { accountId: string; close: () => void }) {
  const all = useScheduledList(accountId);
  if (all.length === 0) return <p>{t.nothingScheduled}</p>;
  const cancel = (scheduled: Scheduled): void => {
    close();
    void edit(scheduled);
  };
  return (
    <ul class="scheduled-list">
      {all.map((each) => (
        <li key={each.id}>
          <div>
            <bdi class="named">{each.email.subject || common.noSubject}</bdi>
            <bdi class="named quiet">{each.email.to?.map(({ name, email }) => name || email).join(', ')}</bdi>
            {each.accountId !== accountId && (
              <span class="named quiet">{t.scheduledIn(session().accounts[each.accountId]?.name ?? '')}</span>
            )}
            <time dateTime={each.sendAt}>{formatDateTime(each.sendAt)}</time>
          </div>
          <button type="button" class="small" onClick={() => cancel(each)}>
            {t.cancelSending}
          </button>
        </li>
      ))}
    </ul>
  );
}
