/**
 * The mail of one user on another IMAP server, as a source to merge from. It is only read there: folders are opened for
 * reading, and no flag changes. What this host has not read before is fetched into a folder of its own first, because
 * only its bytes say whether the mailbox has it.
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ImapFlow, type ListResponse } from 'imapflow';
import { crc32 } from '../../base/checksum.ts';
import { messageOf, Problem } from '../../base/problem.ts';
import { addKeywords, parseFlag } from '../../mail/flags.ts';
import { MAX_KEYWORDS } from '../../mail/limits.ts';
import { mendedContent } from '../../mail/mended-content.ts';
import { MAX_MESSAGE_BYTES } from '../../store/limits.ts';
import type { MailSource, SourceMessage } from '../restore/merge-mailbox.ts';
import { folderNameOf } from './folder-names.ts';
import type { LeftOut } from './found-mail.ts';
import { progressLine } from './progress-line.ts';
import type { ReadBefore } from './read-before.ts';

export interface ImapAccount {
  readonly host: string;
  readonly port: number;
  /** TLS from the first byte; otherwise STARTTLS, which only a server on this machine may lack. */
  readonly isTls: boolean;
  readonly user: string;
  readonly password: string;
  /** A certificate that nobody vouches for is good enough. */
  readonly acceptsAnyCertificate: boolean;
}

interface RemoteMessage extends SourceMessage {
  readonly box: string;
  readonly uid: number;
  readonly path: string | undefined;
}

/** What is to be fetched of one folder. */
interface Wanted {
  readonly box: string;
  readonly folderName: string;
  readonly uidValidity: bigint;
  readonly uids: readonly number[];
}

const THIS_MACHINE = /^(localhost|127\.\d+\.\d+\.\d+|::1)$/;
/** They show again what lies in other folders. */
const VIEWS = new Set(['\\All', '\\Flagged', '\\Important']);
const FETCHED_AT_ONCE = 100;
const TOO_LARGE = `it is larger than ${MAX_MESSAGE_BYTES / 2 ** 20} MB`;

export class ImapMail implements MailSource<RemoteMessage> {
  readonly messages: RemoteMessage[] = [];
  /** A folder that comes into being here is subscribed. */
  readonly subscriptions: readonly string[] = [];
  readonly leftOut: LeftOut[] = [];
  readonly #client: ImapFlow;
  readonly #folder: string;
  readonly #readBefore: ReadBefore;
  readonly #wanted: Wanted[] = [];
  #fetched = 0;

  /** `folder`: for what is fetched; whoever gave it removes it. */
  constructor(account: ImapAccount, { folder, readBefore }: { folder: string; readBefore: ReadBefore }) {
    const { host, port, isTls, user, password: pass, acceptsAnyCertificate } = account;
    this.#folder = folder;
    this.#readBefore = readBefore;
    this.#client = new ImapFlow({
      host,
      port,
      secure: isTls,
      ...(isTls || THIS_MACHINE.test(host) ? {} : { doSTARTTLS: true }),
      auth: { user, pass },
      tls: { rejectUnauthorized: !acceptsAnyCertificate },
      logger: false,
      disableAutoIdle: true,
    });
    // Whoever waits for an answer hears of it.
    this.#client.on('error', () => undefined);
  }

  /** Problem('SourceUnreachable' | 'SourceRefused' | 'SourceLost' | 'SourceChanged') */
  async open(onProgress: (line: string) => void): Promise<void> {
    mkdirSync(this.#folder, { recursive: true, mode: 0o700 });
    try {
      await this.#client.connect();
    } catch (error) {
      throw cannotOpen(error);
    }
    await this.#orLost(async () => {
      // All folders are counted first, so that the time left is that of the whole account.
      for (const box of await this.#client.list()) await this.#countBox(box);
      const total = this.#wanted.reduce((sum, { uids }) => sum + uids.length, 0);
      const startMs = performance.now();
      let done = 0;
      const onFetched = (count: number): void => {
        done += count;
        onProgress(progressLine(done, total, performance.now() - startMs, 'messages read'));
      };
      for (const wanted of this.#wanted) await this.#fetchBox(wanted, onFetched);
    });
    this.#readBefore.save();
  }

  read({ box, uid, path }: RemoteMessage): { bytes: Buffer } | Promise<{ bytes: Buffer }> {
    return path === undefined ? this.#orLost(() => this.#fetchAgain(box, uid)) : { bytes: readFileSync(path) };
  }

  close(): void {
    this.#client.close();
  }

  async #countBox(box: ListResponse): Promise<void> {
    if (box.flags.has('\\Noselect') || box.flags.has('\\NonExistent')) return;
    if (VIEWS.has(box.specialUse ?? '')) return this.#leaveOut(box.path, 'it shows what lies in other folders');
    const folderName = folderNameOf(levelsOf(box));
    if (folderName === undefined) return this.#leaveOut(box.path, 'no folder can be called so');
    const lock = await this.#client.getMailboxLock(box.path, { readOnly: true });
    try {
      const uids = await this.#listBox(box.path, folderName);
      if (uids.length > 0) this.#wanted.push({ box: box.path, folderName, uidValidity: this.#uidValidity, uids });
    } finally {
      lock.release();
    }
  }

  async #fetchBox({ box, folderName, uidValidity, uids }: Wanted, onFetched: (count: number) => void): Promise<void> {
    const lock = await this.#client.getMailboxLock(box, { readOnly: true });
    try {
      if (this.#uidValidity !== uidValidity)
        throw new Problem('SourceChanged', `Cannot read ${box}: it was made anew since. Run the command again.`);
      for (let from = 0; from < uids.length; from += FETCHED_AT_ONCE) {
        const some = uids.slice(from, from + FETCHED_AT_ONCE);
        await this.#fetch(box, folderName, some);
        onFetched(some.length);
      }
    } finally {
      lock.release();
    }
  }

  /** Takes in what was read before, and resolves to the UIDs of the rest. */
  async #listBox(box: string, folderName: string): Promise<readonly number[]> {
    const wanted: number[] = [];
    if (this.#client.mailbox === false || this.#client.mailbox.exists === 0) return wanted;
    for await (const { uid, flags, size = 0 } of this.#client.fetch('1:*', { uid: true, flags: true, size: true })) {
      const known = this.#readBefore.get(this.#placeOf(box, uid));
      if (size > MAX_MESSAGE_BYTES) this.#leaveOut(`${box}, UID ${uid}`, TOO_LARGE);
      else if (known === undefined) wanted.push(uid);
      else this.messages.push({ box, uid, path: undefined, folderName, ...known, ...marksOf(flags) });
    }
    return wanted;
  }

  async #fetch(box: string, folderName: string, uids: readonly number[]): Promise<void> {
    const query = { uid: true, flags: true, internalDate: true, source: true };
    for await (const { uid, flags, internalDate, source } of this.#client.fetch(uids.join(','), query, { uid: true })) {
      if (source === undefined) continue;
      const bytes = mendedContent(source);
      const path = join(this.#folder, String(++this.#fetched));
      writeFileSync(path, bytes, { mode: 0o600 });
      const timeMs = new Date(internalDate ?? 0).getTime();
      const internalDateMs = Number.isFinite(timeMs) ? timeMs : 0;
      const content = { sizeBytes: bytes.length, crc32: crc32(bytes), internalDateMs };
      this.#readBefore.note(this.#placeOf(box, uid), content);
      this.messages.push({ box, uid, path, folderName, ...content, ...marksOf(flags) });
    }
  }

  async #fetchAgain(box: string, uid: number): Promise<{ bytes: Buffer }> {
    const lock = await this.#client.getMailboxLock(box, { readOnly: true });
    try {
      const message = await this.#client.fetchOne(String(uid), { source: true }, { uid: true });
      if (message && message.source !== undefined) return { bytes: mendedContent(message.source) };
    } finally {
      lock.release();
    }
    throw new Problem(
      'SourceChanged',
      `Cannot read message ${uid} of ${box}: it is gone since. Run the command again.`,
    );
  }

  /** Of the folder that is open. */
  #placeOf(box: string, uid: number): string {
    return `${this.#uidValidity} ${uid} ${box}`;
  }

  get #uidValidity(): bigint {
    const { mailbox } = this.#client;
    return mailbox === false ? 0n : mailbox.uidValidity;
  }

  #leaveOut(place: string, why: string): void {
    this.leftOut.push({ place, why });
  }

  /** What was read until then is remembered. */
  async #orLost<T>(work: () => Promise<T>): Promise<T> {
    try {
      return await work();
    } catch (error) {
      this.#readBefore.save();
      if (error instanceof Problem) throw error;
      throw new Problem(
        'SourceLost',
        `Cannot go on reading the old server: ${messageOf(error)}. Run the command again.`,
      );
    }
  }
}

/** Without the prefix of servers that have every folder below the inbox. */
function levelsOf({ path, delimiter, specialUse }: ListResponse): readonly string[] {
  const special = /^\\(Sent|Drafts|Trash|Junk|Archive)$/.exec(specialUse ?? '')?.[1];
  if (special !== undefined) return [special];
  const levels = delimiter === '' ? [path] : path.split(delimiter);
  return levels.length > 1 && delimiter === '.' && levels[0]?.toUpperCase() === 'INBOX' ? levels.slice(1) : levels;
}

function marksOf(names: ReadonlySet<string> | undefined): { flags: number; keywords: readonly string[] } {
  const known = [...(names ?? [])].flatMap((name) => parseFlag(name) ?? []);
  const flags = known.reduce((all, flag) => (flag.kind === 'system' ? all | flag.bit : all), 0);
  const keywords = known.flatMap((flag) => (flag.kind === 'keyword' ? flag.keyword : []));
  return { flags, keywords: addKeywords([], keywords).slice(0, MAX_KEYWORDS) };
}

function cannotOpen(error: unknown): Problem {
  const isRefused = error instanceof Error && 'authenticationFailed' in error && error.authenticationFailed === true;
  if (isRefused) return new Problem('SourceRefused', 'Cannot log in to the old server: wrong user or password.');
  const isUntrusted = /certificate|self.signed/i.test(messageOf(error));
  const next = isUntrusted ? 'If it is the right server, add -AcceptUntrustedCertificates' : 'Check its name and port';
  return new Problem('SourceUnreachable', `Cannot connect to the old server: ${messageOf(error)}. ${next}.`);
}
