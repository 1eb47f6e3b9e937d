/** The tracking log has one row for each event. An administrator asks about messages, so the rows are grouped. */
import type { Row } from '../../admin/command.ts';
import { textOf } from './labels.ts';

type Level = 'good' | 'weak' | 'bad';

export const events: Readonly<Record<string, readonly [title: string, level?: Level]>> = {
  RECEIVE: ['Received'],
  REJECT: ['Rejected', 'bad'],
  QUEUE: ['Queued', 'weak'],
  QUARANTINE: ['In the spam quarantine', 'weak'],
  DELIVER: ['Delivered', 'good'],
  DUPLICATE: ['Duplicate'],
  REDIRECT: ['Forwarded'],
  RULE: ['Rule'],
  DISCARD: ['Discarded by a rule', 'good'],
  SEND: ['Sent', 'good'],
  DEFER: ['Deferred', 'weak'],
  FAIL: ['Failed', 'bad'],
  DSN: ['Sender notified'],
};

/** The log also has SEND where the outbox passes a message to a storage group, as after a release. */
const HANDOVER = 'Passed on';

export interface TrackedMessage {
  readonly key: string;
  readonly time: string;
  readonly subject: string;
  readonly sender: string;
  readonly recipients: readonly string[];
  /** The kinds of the recipients' latest events. The message may have reached one recipient and failed for another. */
  readonly outcomes: readonly string[];
  /** Oldest first. */
  readonly events: readonly Row[];
}

/** `rows`: oldest first. The result has the newest message first. */
export function messagesIn(rows: readonly Row[]): readonly TrackedMessage[] {
  // A message that was rejected before it was sent has no ID.
  const byMessage = Map.groupBy(rows, (row, index) => textOf(row['InternalMessageId']) || `row ${index}`);
  return [...byMessage].toReversed().map(([key, logged]) => {
    const own = withHandovers(logged);
    const first = (name: string): string => own.map((row) => textOf(row[name])).find(Boolean) ?? '';
    const recipients = [...new Set(own.flatMap(recipientsOf))];
    const [time, subject, sender] = [first('Timestamp'), first('MessageSubject'), first('Sender')];
    return { key, time, subject, sender, recipients, outcomes: outcomesOf(own), events: own };
  });
}

function recipientsOf(row: Row): readonly string[] {
  return (row['Recipients'] as readonly string[] | null) ?? [];
}

/** A recipient is in the cluster if a copy has handled the message for it, or for its members. */
function withHandovers(rows: readonly Row[]): readonly Row[] {
  const local = new Set(
    rows.flatMap((row) => [
      ...(['DELIVER', 'DISCARD', 'DUPLICATE'].includes(textOf(row['EventId'])) ? recipientsOf(row) : []),
      ...(/^addressed to (\S+)$/.exec(textOf(row['Detail']))?.slice(1) ?? []),
    ]),
  );
  const isHandover = (row: Row): boolean =>
    row['EventId'] === 'SEND' && recipientsOf(row).some((each) => local.has(each));
  return rows.map((row) => (isHandover(row) ? { ...row, EventId: HANDOVER } : row));
}

/** Hosts log with their own clocks, so an event that settles a recipient is never replaced by one that does not. */
function outcomesOf(rows: readonly Row[]): readonly string[] {
  const weightOf = (kind: string): number =>
    kind === HANDOVER ? 2 : { weak: 1, good: 3, bad: 3, none: 0 }[events[kind]?.[1] ?? 'none'];
  const latest = new Map<string, string>();
  for (const row of rows) {
    const kind = textOf(row['EventId']);
    const recipients = recipientsOf(row);
    for (const recipient of recipients.length > 0 ? recipients : [''])
      if (weightOf(kind) >= weightOf(latest.get(recipient) ?? '')) latest.set(recipient, kind);
  }
  const kinds = [...new Set(latest.values())];
  const telling = kinds.filter((kind) => events[kind]?.[1] !== undefined);
  return telling.length > 0 ? telling : kinds;
}
