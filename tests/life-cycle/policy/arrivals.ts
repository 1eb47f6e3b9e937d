/** Reads the probes that have arrived in mailboxes and at other servers since a point in time. */
import { MAX_UID } from '../../../src/mail/limits.ts';
import type { Recipient } from '../model.ts';
import type { Scene } from '../scene.ts';
import type { Version } from './expectation.ts';

export const FIELD = 'X-Policy';

export interface Arrival extends Version {
  /** The address of an external recipient, or else its label. */
  readonly at: string;
  /** Without its tags. */
  readonly subject: string;
  readonly isCopy: boolean;
}

const MAX_ARRIVALS = 10_000;

/** The result reads what has arrived after this call. No mailbox may move or be removed in between. */
export function watchArrivals(scene: Scene): () => readonly Arrival[] {
  const { left } = scene.world.frontEnd;
  const counts = new Map([...left].map(([address, { length }]) => [address, length]));
  const folders = scene.model.mailboxes.flatMap((mailbox) =>
    ['INBOX', 'Junk'].map((name) => watchFolder(scene, mailbox, name)),
  );
  return () => [
    ...folders.flatMap((read) => read()),
    ...[...left].flatMap(([at, all]) => all.slice(counts.get(at)).flatMap((bytes) => parse(bytes, at, false))),
  ];
}

function watchFolder({ world }: Scene, { storageGroup, address, label }: Recipient, name: string) {
  const hosted = world.cluster.hosted(storageGroup);
  const { id = 0, uidNext = 1 } =
    hosted.store.folderByName(hosted.store.mailboxByAddress(address)?.id ?? 0, name) ?? {};
  return () =>
    hosted.store
      .messages(id, uidNext, MAX_UID, MAX_ARRIVALS)
      .flatMap(({ bodyId }) => parse(hosted.store.body(bodyId), label, name === 'Junk'));
}

/** Empty for other mail, such as a bounce that quotes a probe. */
function parse(message: Buffer, at: string, isJunk: boolean): readonly Arrival[] {
  const text = message.toString('latin1');
  const end = text.indexOf('\r\n\r\n');
  const header = text.slice(0, end).replace(/\r\n(?=[ \t])/g, '');
  const [, tags, subject] = /^Subject: ((?:\[\w+\] )*)(probe .*)/m.exec(header) ?? [];
  if (subject === undefined) return [];
  const marks = [...(`${tags} ${text.slice(end)}`.match(/\bR\d+\b/g) ?? [])].sort();
  const field = [...header.matchAll(new RegExp(`^${FIELD}: (.*)`, 'gm'))].map(([, value]) => value).join();
  return [{ at, subject, marks, field, isJunk, isCopy: /^X-Journal-Id:/m.test(header) }];
}
