/**
 * Iterates over all mailboxes and groups, possibly 100,000, in batches. It yields in between, so it is not a snapshot.
 * By id it visits each mailbox that exists throughout exactly once. By address it may miss or repeat a renamed one.
 */
import type { ChangePort } from '../change-port.ts';
import type { Queries } from '../queries.ts';
import type { MailboxSize, Stretch } from './mailbox-rows.ts';

/** An iteration throws Problem('NotActive') when the copy stops serving. `rows` limits the size of a batch. */
export interface AllMailboxes {
  byId(afterId: number, rows: number): AsyncIterable<Stretch<number>>;
  /** `after` is the `next` of the previous batch, or '' for the beginning. */
  byAddress(after: string, rows: number): AsyncIterable<Stretch<string>>;
  /** Only the mailboxes with these ids, in that order. */
  among(ids: readonly number[], rows: number): AsyncIterable<Stretch<number>>;
  /** Includes removed mailboxes, because they still take up space. */
  sizes(rows: number): AsyncIterable<Stretch<number, MailboxSize>>;
  /** Without groups. */
  count(): number;
  /** Whether any mailbox has an app password, or a credential in which `part` does not occur. */
  hasPasswordWithout(part: string): boolean;
}

export function allMailboxes(port: ChangePort): AllMailboxes {
  return {
    byId: (afterId, rows) => walk(port, afterId, (queries, after) => queries.mailboxRows.byId(after, rows)),
    byAddress: (first, rows) => walk(port, first, (queries, after) => queries.mailboxRows.byAddress(after, rows)),
    among: (ids, rows) =>
      walk(port, 0, (queries, from) => ({
        mailboxes: ids.slice(from, from + rows).flatMap((id) => queries.mailboxById(id) ?? []),
        next: from + rows < ids.length ? from + rows : undefined,
      })),
    sizes: (rows) => walk(port, 0, (queries, after) => queries.mailboxRows.sizes(after, rows)),
    count: () => {
      const { mailboxRows, recipients } = port.state().queries;
      return mailboxRows.count() - recipients.groupIds().size;
    },
    hasPasswordWithout: (part) => port.state().queries.mailboxRows.hasPasswordWithout(part),
  };
}

async function* walk<Place, Item>(
  port: ChangePort,
  first: Place,
  read: (queries: Queries, after: Place) => Stretch<Place, Item>,
): AsyncGenerator<Stretch<Place, Item>> {
  for (let stretch = read(port.state().queries, first); ;) {
    yield stretch;
    const { next } = stretch;
    if (next === undefined) return;
    await port.yieldTurn();
    stretch = await port.change(({ queries }) => read(queries, next));
  }
}
