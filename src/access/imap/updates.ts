/** What a session tells of its own accord: all of the selected folder, or what NOTIFY has asked for. */

import { printMessages } from './commands/fetch.ts';
import type { SessionContext } from './session-context.ts';

/** `expunges`: a command allows them to be told (RFC 3501 7.4.1), or not; 'unasked' between two commands. */
export async function sendUpdates(session: SessionContext, expunges: boolean | 'unasked'): Promise<void> {
  const { selected, notifier } = session;
  if (notifier.filters === undefined) return void (await selected?.announce(expunges === true));
  await notifier.sendEvents();
  const filter = notifier.filters.selected;
  // A client that wants none keeps the folder as it was, until it changes it itself.
  if (selected === undefined || (filter?.events.has('MessageNew') !== true && !selected.hasOwnChanges)) return;
  const mayExpunge = expunges === 'unasked' ? filter?.isDelayed === false : expunges;
  const added = await selected.announce(mayExpunge, filter?.events.has('FlagChange') === true);
  if (filter === undefined || filter.items.length === 0 || added.length === 0) return;
  const items = [{ kind: 'uid' } as const, ...filter.items.filter(({ kind }) => kind !== 'uid')];
  // What cannot be read is left out, and refused when the client asks for it.
  await printMessages(session, Uint32Array.from(added), items);
}
