/** Sends unsolicited responses: all changes in the selected folder, or the events that NOTIFY requested. */

import { printMessages } from './commands/fetch.ts';
import type { SessionContext } from './session-context.ts';

/** `expunges`: whether the current command allows EXPUNGE responses (RFC 3501 7.4.1); 'unasked' between commands. */
export async function sendUpdates(session: SessionContext, expunges: boolean | 'unasked'): Promise<void> {
  const { selected, notifier } = session;
  if (notifier.filters === undefined) return void (await selected?.announce(expunges === true));
  await notifier.sendEvents();
  const filter = notifier.filters.selected;
  // A client that requested no message events keeps its view until it changes the folder itself.
  if (selected === undefined || (filter?.events.has('MessageNew') !== true && !selected.hasOwnChanges)) return;
  const mayExpunge = expunges === 'unasked' ? filter?.isDelayed === false : expunges;
  const added = await selected.announce(mayExpunge, filter?.events.has('FlagChange') === true);
  if (filter === undefined || filter.items.length === 0 || added.length === 0) return;
  const items = [{ kind: 'uid' } as const, ...filter.items.filter(({ kind }) => kind !== 'uid')];
  // Unreadable messages are skipped here. The client gets the error when it fetches them.
  await printMessages(session, Uint32Array.from(added), items);
}
