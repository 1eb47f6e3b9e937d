/** A Maildir as Dovecot keeps it, imports of it into a real store, and what IMAP and POP3 clients then see. */
import { mkdirSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { present } from '../../../base/assert.ts';
import { MAX_UID } from '../../../mail/limits.ts';
import { DEFAULT_UIDL_FORMAT, parseUidlFormat } from '../../../mail/uidl-format.ts';
import { handlersOver } from '../../../mailbox/testing/handlers.ts';
import type { StorageGroup } from '../../../store/storage-group.ts';
import { MemoryJournal } from '../../../store/testing/memory-journal.ts';
import { makeMailbox, makeWorld, newMessage } from '../../../store/testing/store-world.ts';
import type { MergePort } from '../../merge/merge-mailbox.ts';
import { filesAsSource } from '../ids/file-ids.ts';
import { importMail } from '../import-mail.ts';
import { folderWith, found, mail } from './old-files.ts';

export const ANNA = 'anna@example.test';
export const VALIDITY = 1_500_000_000;

export interface OldFolder {
  readonly validity?: number;
  readonly next?: number;
  /** Each is `<uid> <subject> [<flag letters>] [P<POP3 id>]`, with `-` for a file in `new` that has no UID yet. */
  readonly mail: readonly string[];
}

export interface ImportWishes {
  readonly mirrors?: boolean;
  readonly format?: string;
  readonly reusesXUidl?: boolean;
  /** Runs before each request, and may throw. */
  readonly onRequest?: (method: string) => Promise<void> | void;
}

/** Replaces the folder. */
export function writeFolder(home: string, name: string, { validity = VALIDITY, next = 1, mail: all }: OldFolder): void {
  const path = join(home, name === 'INBOX' ? '' : `.${name}`);
  for (const part of ['cur', 'new']) {
    rmSync(join(path, part), { recursive: true, force: true });
    mkdirSync(join(path, part), { recursive: true });
  }
  const lines = all.flatMap((entry, index) => {
    const [uid, subject = '', ...rest] = entry.split(' ');
    const base = `${1_600_000_000 + index}.M1P1.old`;
    const flags = rest.find((word) => !word.startsWith('P')) ?? '';
    const file = join(path, uid === '-' ? `new/${base}` : `cur/${base}:2,${flags}`);
    writeFileSync(file, mail(subject));
    utimesSync(file, 1_600_000_000, 1_600_000_000);
    return uid === '-' ? [] : `${[uid, ...rest.filter((word) => word.startsWith('P'))].join(' ')} :${base}\n`;
  });
  writeFileSync(join(path, 'dovecot-uidlist'), `3 V${validity} N${next} G00\n${lines.join('')}`);
}

export function portTo(store: StorageGroup, onRequest?: ImportWishes['onRequest']): MergePort {
  const handlers = handlersOver(store);
  const ask = async (method: string, body: Uint8Array) => {
    await onRequest?.(method);
    return Buffer.from((await handlers[method]?.(Buffer.from(body), '')) ?? []);
  };
  return { ask, rest: () => Promise.resolve() };
}

/** Anna's mailbox as her clients see it. */
export function viewOf(store: StorageGroup) {
  const id = () => present(store.mailboxByAddress(ANNA), 'Anna has a mailbox').id;
  const folder = (name = 'INBOX') => present(store.folderByName(id(), name), `There is ${name}`);
  const rows = (name?: string) => store.messages(folder(name).id, 1, MAX_UID, 1_000);
  const subjectOf = (bodyId: number) => /^Subject: (.*)\r$/m.exec(store.body(bodyId).toString())?.[1];
  return {
    id,
    folder,
    rows,
    /** UID and subject of each message. */
    listed: (name?: string) => rows(name).map(({ uid, bodyId }) => `${uid} ${subjectOf(bodyId)}`),
    /** By subject. */
    uidls: (): Record<string, string> => {
      const { rows: imported } = store.imported;
      const own = imported.ownValidity(folder());
      return Object.fromEntries(
        rows().map(({ uid, bodyId }) => [subjectOf(bodyId), imported.uidl(folder().id, uid, own)]),
      );
    },
    addLocal: (subject: string, name?: string) => store.append(folder(name).id, [newMessage(subject)]),
    /** Resolves to the lines of the report. */
    importFrom: async (path: string, wishes: ImportWishes = {}): Promise<string[]> => {
      const { mirrors, format = DEFAULT_UIDL_FORMAT, reusesXUidl = false, onRequest } = wishes;
      const source = filesAsSource(found(path), { format: parseUidlFormat(format), reusesXUidl });
      const target = { address: ANNA, targetFolder: null, mirrors };
      const { report } = await importMail(source, target, portTo(store, onRequest), () => undefined);
      return report.map(({ place, why }) => `${place}: ${why}`);
    },
  };
}

export async function emptyStore(epoch = 1) {
  return makeWorld({ seed: epoch, journal: new MemoryJournal({ epoch }), packBytes: 1 << 24 });
}

export async function dovecotWorld() {
  const world = await emptyStore();
  const { mailbox } = await makeMailbox(world.store, ANNA);
  const home = folderWith({ 'dovecot-keywords': '0 work\n' }, 'Maildir');
  const view = viewOf(world.store);
  /** Gives the old server these folders, and imports them. */
  const pass = (folders: Readonly<Record<string, OldFolder>>, wishes?: ImportWishes) => {
    for (const [name, folder] of Object.entries(folders)) writeFolder(home, name, folder);
    return view.importFrom(home, wishes);
  };
  return { world, store: world.store, mailbox, home, pass, ...view };
}
