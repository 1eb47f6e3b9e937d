/** Tells above a search's results which attachments the search has left out. */
import { t } from '../../parts/texts/list.ts';
import type { ListWindow } from './list-window.ts';

export function SearchGaps({ list }: { list: ListWindow }) {
  if (list.unsearched === undefined) return null;
  const { pending, unreadable } = list.unsearched;
  return (
    <div class="list-note" role="status">
      {pending > 0 && <p>{t.attachmentsPending(pending)}</p>}
      {pending > 0 && (
        <button type="button" onClick={() => list.retry()}>
          {t.searchAgain}
        </button>
      )}
      {unreadable > 0 && <p class="quiet">{t.attachmentsUnreadable(unreadable)}</p>}
    </div>
  );
}
