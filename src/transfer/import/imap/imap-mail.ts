/**
 * One user's mail on another IMAP server, as a merge source. Folders are opened read-only, and no flag changes.
 * Messages that this host has not seen are downloaded first (downloads.ts), because only their bytes show whether the
 * mailbox has them. The server's OK is not trusted: responses are checked against the request, and that against EXISTS.
 */
import type { FetchMessageObject, ImapFlow } from 'imapflow';
import { crc32 } from '../../../base/checksum.ts';
import type { Clock } from '../../../base/clock.ts';
import { isProblem, Problem } from '../../../base/problem.ts';
import { addKeywords, parseFlag } from '../../../mail/flags.ts';
import { MAX_KEYWORDS } from '../../../mail/limits.ts';
import { INBOX } from '../../../mail/mailbox-name.ts';
import { repairedContent } from '../../../mail/message/repaired-content.ts';
import { isRightsProtected, protectionRemark } from '../../../mail/message/rights-protection.ts';
import type { UidlFormat } from '../../../mail/uidl-format.ts';
import { machineClock } from '../../../platform/process/machine.ts';
import { MAX_MESSAGE_BYTES } from '../../../store/limits.ts';
import type { KnownContent, ReadBefore } from '../content-cache.ts';
import type { OldMail, OldMessage } from '../import-mail.ts';
import { importLimits } from '../limits.ts';
import { progressLine } from '../progress-line.ts';
import type { SourceFolder } from '../source-folders.ts';
import { Tally, TOO_LARGE } from '../tally.ts';
import type { Downloads } from './downloads.ts';
import { interruptionIn, isNonMailName, isPlaceholder, NO_ARCHIVE } from './exchange.ts';
import { type OldFolder, oldFolders, showsAll } from './imap-folders.ts';
import { type ImapNumbers, imapIds } from './imap-ids.ts';
import { type ImapAccount, OldServer } from './old-server.ts';

interface RemoteMessage extends OldMessage {
  readonly box: string;
  readonly uid: number;
  readonly uidValidity: bigint;
  /** The message's location on the server, under which it is downloaded and cached. */
  readonly key: string;
}

interface Listed extends OldFolder, ImapNumbers {
  readonly folderName: string;
  /** The UIDs to fetch. */
  readonly uids: number[];
  readonly messages: RemoteMessage[];
  /** The UIDs for which Exchange has sent a placeholder. */
  readonly placeholders: number[];
}

interface ImapMailParts {
  readonly downloads: Downloads;
  readonly readBefore: ReadBefore;
  readonly clock?: Clock;
}

type Listing = Pick<FetchMessageObject, 'uid' | 'flags' | 'size' | 'emailId'>;

const NOT_SENT = 'no data was returned';
const NOT_CONVERTED = 'Exchange cannot convert it for IMAP: copy it with Outlook';
const NOT_MAIL = 'IMAP shows only placeholders here, as for events, contacts and tasks: export them with Outlook';

export class ImapMail implements OldMail<RemoteMessage> {
  readonly messages: RemoteMessage[] = [];
  readonly folders: SourceFolder[] = [];
  readonly tally = new Tally();
  #isExchange = false;
  #listed: readonly Listed[] = [];
  readonly #server: OldServer;
  readonly #downloads: Downloads;
  readonly #readBefore: ReadBefore;
  /**
   * Gmail's X-GM-MSGID or the EMAILID (RFC 8474) of each listed message, so that a view's messages are recognised
   * without downloading them.
   */
  readonly #ids = new Set<string>();
  /** The number of lost connections at the time of the last received message, or at the start of the folder. */
  #lossesBefore = 0;

  constructor(account: ImapAccount, { downloads, readBefore, clock = machineClock }: ImapMailParts) {
    this.#downloads = downloads;
    this.#readBefore = readBefore;
    this.#server = new OldServer(account, clock);
  }

  /** Problem('SourceChanged'), and those of `OldServer.request`. */
  async open(onProgress: (line: string) => void): Promise<void> {
    this.#server.onProgress = onProgress;
    try {
      // All folders are counted first, so that the time left is that of the whole account.
      const { found, isExchange } = await this.#findFolders();
      this.#isExchange = isExchange;
      const folders: Listed[] = [];
      for (const folder of found) folders.push(...(await this.#list(folder)));
      await this.#fetchAll(folders, onProgress);
      this.#listed = this.#mailFolders(folders, isExchange);
      this.#gather(this.#listed);
    } catch (error) {
      throw isProblem(error) ? error : this.#server.lost(error);
    } finally {
      this.#readBefore.save();
    }
  }

  async read({ box, uid, uidValidity, key, internalDateMs }: RemoteMessage): Promise<Buffer> {
    const kept = this.#downloads.read(key);
    if (kept !== undefined) return kept;
    let bytes = undefined as Buffer | undefined;
    const why = await this.#server.attempt(box, async (client) => {
      checkValidity(client, box, uidValidity);
      const message = await client.fetchOne(String(uid), { source: true }, { uid: true });
      const source = message ? message.source : undefined;
      if (source?.length) bytes = repairedContent(source);
    });
    if (bytes === undefined) throw new Error(unreadable(why));
    if (!isRightsProtected(bytes)) this.#downloads.keep(key, contentOf(bytes, internalDateMs), bytes);
    return bytes;
  }

  /** After `open`: the mail with its ids. The UIDs of a view are not those of the folder that its messages go to. */
  asSource(format: UidlFormat): OldMail<RemoteMessage> {
    const { messages, folders, tally } = this;
    if (this.#isExchange) tally.remark('online archive', NO_ARCHIVE);
    const numbered = this.#listed.filter(({ isView }) => !isView);
    return { messages, folders, tally, ids: imapIds(numbered, format), read: (message) => this.read(message) };
  }

  close(): void {
    this.#server.close();
  }

  async #findFolders(): Promise<{ found: readonly OldFolder[]; isExchange: boolean }> {
    const { client, listed } = await this.#server.request(async (client) => ({ client, listed: await client.list() }));
    if (!client.usable) throw new Error('it has closed the connection');
    if (client.capabilities.has('X-GM-EXT-1') && !listed.some(showsAll))
      this.tally.remark(
        'All Mail',
        "it is hidden, and archived mail with it: turn on Show in IMAP in Gmail's settings",
      );
    return { found: oldFolders(listed), isExchange: /Microsoft Exchange/.test(client.greeting ?? '') };
  }

  /** Returns an empty list if the folder cannot be read. */
  async #list({ box, folderName, isView, isSubscribed }: OldFolder): Promise<readonly Listed[]> {
    const { listings, exists, why, ...numbers } = await this.#listingOf(box);
    if (exists === undefined || folderName === undefined) {
      if (exists === undefined) this.tally.failAt(box, `the old server cannot open it: ${why}`);
      else this.tally[exists > 0 ? 'failAt' : 'passOver'](box, 'the folder name is not valid', exists);
      return [];
    }
    const unlisted = exists - listings.length;
    if (unlisted > 0)
      this.tally.failAt(box, `the old server does not list ${unlisted} of its ${exists} messages`, unlisted);
    const listed = { listedUids: listings.map(({ uid }) => uid), isWhole: unlisted <= 0 };
    const contents = { uids: [], messages: [], placeholders: [] };
    const folder: Listed = { box, folderName, isView, isSubscribed, ...numbers, ...listed, ...contents };
    for (const { uid, flags, size = 0, emailId } of listings) {
      if (isView && emailId !== undefined && this.#ids.has(emailId)) continue;
      if (emailId !== undefined) this.#ids.add(emailId);
      this.tally.inSource += 1;
      const known = flags && this.#known(keyOf(folder, uid));
      if (size > MAX_MESSAGE_BYTES) this.tally.leaveOut(placeOf(box, uid), TOO_LARGE);
      else if (known === undefined) folder.uids.push(uid);
      else folder.messages.push(remoteMessage(folder, { uid, flags }, known));
    }
    return [folder];
  }

  /** A run that was killed may have left downloads that are not in the cache. */
  #known(key: string): KnownContent | undefined {
    const downloaded = this.#downloads.get(key);
    if (downloaded !== undefined) this.#readBefore.note(key, downloaded);
    return this.#readBefore.get(key);
  }

  /** `exists` is undefined if the folder cannot be opened. */
  async #listingOf(box: string) {
    const found = new Map<number, Listing>();
    const state: { exists: number | undefined } & Omit<ImapNumbers, 'listedUids' | 'isWhole'> = {
      exists: undefined,
      uidValidity: 0n,
    };
    const ask = async (client: ImapFlow, query: object): Promise<void> => {
      if (client.mailbox === false) return;
      const { exists, uidValidity, uidNext, highestModseq } = client.mailbox;
      Object.assign(state, { exists, uidValidity, uidNext, highestModseq });
      if (client.mailbox.exists === 0) return;
      for await (const listing of client.fetch('1:*', { uid: true, ...query }))
        if (listing.uid > 0) found.set(listing.uid, { ...found.get(listing.uid), ...listing });
    };
    const isWhole = (): boolean => found.size >= (state.exists ?? Infinity);
    let why = await this.#server.attempt(box, (client) => ask(client, { flags: true, size: true }));
    // Retry without sizes, for which the server may have to read each message.
    if (!isWhole()) why = await this.#server.attempt(box, (client) => ask(client, { flags: true }));
    if (!isWhole() && state.exists !== undefined) {
      await this.#server.attempt(box, async (client) => {
        for (const uid of (await client.search({ all: true }, { uid: true })) || [])
          if (!found.has(uid)) found.set(uid, { uid });
      });
    }
    return { ...state, why, listings: [...found.values()].sort((one, other) => one.uid - other.uid) };
  }

  async #fetchAll(folders: readonly Listed[], onProgress: (line: string) => void): Promise<void> {
    const total = folders.reduce((sum, { uids }) => sum + uids.length, 0);
    const startMs = performance.now();
    let done = 0;
    for (const folder of folders) {
      this.#lossesBefore = this.#server.losses;
      for (let from = 0; from < folder.uids.length; from += importLimits.fetchedAtOnce) {
        const some = folder.uids.slice(from, from + importLimits.fetchedAtOnce);
        await this.#fetchSome(folder, new Set(some));
        done += some.length;
        onProgress(progressLine(done, total, performance.now() - startMs, 'messages read'));
      }
    }
  }

  /**
   * A server may stop at a message that it cannot read, so the first missing one is requested alone, and then the rest.
   */
  async #fetchSome(folder: Listed, left: Set<number>): Promise<void> {
    while (left.size > 0 && this.#server.losses - this.#lossesBefore < importLimits.lossesInARow) {
      await this.#fetch(folder, [...left], left);
      const [first] = left;
      if (first === undefined) return;
      const why = await this.#fetch(folder, [first], left);
      if (!left.delete(first)) continue;
      this.tally.leaveOut(placeOf(folder.box, first), unreadable(why));
      if (interruptionIn(why) !== undefined) this.tally.unread ??= folder.box;
    }
    if (left.size > 0) this.tally.unread ??= folder.box;
    for (const uid of left)
      this.tally.leaveOut(
        placeOf(folder.box, uid),
        `the old server closes every connection${this.#server.farewell}: run the command again`,
      );
  }

  /** Removes the UID of each received message from `left`. */
  #fetch(folder: Listed, uids: readonly number[], left: Set<number>): Promise<string | undefined> {
    const { box } = folder;
    return this.#server.attempt(box, async (client) => {
      checkValidity(client, box, folder.uidValidity);
      const query = { uid: true, flags: true, internalDate: true, source: true };
      // After an interruption, only the rest is requested.
      const missing = uids.filter((uid) => left.has(uid));
      if (missing.length === 0) return;
      for await (const message of client.fetch(missing.join(','), query, { uid: true }))
        if (message.source?.length && left.delete(message.uid))
          this.#keep(folder, message, repairedContent(message.source));
    });
  }

  #keep(folder: Listed, message: FetchMessageObject, bytes: Buffer): void {
    const place = placeOf(folder.box, message.uid);
    this.#lossesBefore = this.#server.losses;
    this.#server.noteProgress();
    if (bytes.length > MAX_MESSAGE_BYTES) return this.tally.leaveOut(place, TOO_LARGE);
    if (isPlaceholder(bytes)) return void folder.placeholders.push(message.uid);
    const content = contentOf(bytes, new Date(message.internalDate ?? 0).getTime() || 0);
    folder.messages.push(remoteMessage(folder, message, content));
    // A protected message is not remembered, so that every run reads it and names it in its report.
    const protection = protectionRemark(bytes);
    if (protection !== undefined) return this.tally.remark(place, protection);
    this.#downloads.keep(keyOf(folder, message.uid), content, bytes);
    this.#readBefore.note(keyOf(folder, message.uid), content);
  }

  /** Reports the placeholders, and drops the folders in which Exchange shows calendars, contacts and tasks. */
  #mailFolders(folders: readonly Listed[], isExchange: boolean): readonly Listed[] {
    const hasNoMail = ({ placeholders, listedUids, isWhole }: Listed) =>
      isWhole && placeholders.length === listedUids.length;
    const others = folders.filter(
      (each) => hasNoMail(each) && each.placeholders.length > 0 && each.folderName !== INBOX,
    );
    for (const folder of folders) {
      const { box, placeholders } = folder;
      if (others.includes(folder)) this.tally.leaveOut(box, NOT_MAIL, placeholders.length);
      else for (const uid of placeholders) this.tally.leaveOut(placeOf(box, uid), NOT_CONVERTED);
    }
    const isOfOtherKind = ({ folderName }: Listed) =>
      (isExchange && isNonMailName(folderName)) ||
      others.some((other) => `${folderName}/`.startsWith(`${other.folderName}/`));
    return folders.filter((each) => !hasNoMail(each) || !isOfOtherKind(each));
  }

  /** A virtual folder contributes only the messages that no earlier folder has. */
  #gather(folders: readonly Listed[]): void {
    const seen = new Set<string>();
    const identityOf = (each: KnownContent): string => `${each.sizeBytes} ${each.crc32} ${each.internalDateMs}`;
    for (const { messages, isView, folderName, isSubscribed } of folders) {
      if (!isView) this.folders.push({ folderName, isSubscribed });
      const own = isView ? messages.filter((message) => !seen.has(identityOf(message))) : messages;
      this.tally.inSource -= messages.length - own.length;
      for (const message of own.toSorted((one, other) => one.uid - other.uid)) {
        seen.add(identityOf(message));
        this.messages.push(message);
      }
    }
  }
}

/** Problem('SourceChanged') if the listed UIDs may now belong to other messages. */
function checkValidity({ mailbox }: ImapFlow, box: string, listed: bigint): void {
  if (mailbox !== false && mailbox.uidValidity !== listed)
    throw new Problem('SourceChanged', `Cannot read ${box}: it was recreated since. Run the command again.`);
}

function contentOf(bytes: Buffer, internalDateMs: number): KnownContent {
  return { sizeBytes: bytes.length, crc32: crc32(bytes), internalDateMs };
}

function unreadable(why: string | undefined): string {
  return `the old server cannot read it: ${why ?? NOT_SENT}`;
}

function placeOf(box: string, uid: number): string {
  return `${box}, UID ${uid}`;
}

/** The message's key in the cache of earlier imports. */
function keyOf({ uidValidity, box }: Listed, uid: number): string {
  return `${uidValidity} ${uid} ${box}`;
}

function remoteMessage(
  folder: Listed,
  { uid, flags: names }: { readonly uid: number; readonly flags?: ReadonlySet<string> | undefined },
  content: KnownContent,
): RemoteMessage {
  const { box, folderName, uidValidity } = folder;
  const known = [...(names ?? [])].flatMap((name) => parseFlag(name) ?? []);
  const flags = known.reduce((all, flag) => (flag.kind === 'system' ? all | flag.bit : all), 0);
  const words = known.flatMap((flag) => (flag.kind === 'keyword' ? flag.keyword : []));
  const keywords = addKeywords([], words).slice(0, MAX_KEYWORDS);
  const key = keyOf(folder, uid);
  return { box, uid, uidValidity, key, place: placeOf(box, uid), folderName, flags, keywords, ...content };
}
