/**
 * Lists, releases and deletes the messages of the spam quarantine. A keyword marks each recipient that is settled, and
 * the message is removed with the last one. A release goes through the outbox, whose record comes first: if a failover
 * keeps only that, a repeated release finds its id and adds nothing.
 */
import { crc32 } from '../../base/checksum.ts';
import { neededLevel } from '../../base/format-levels.ts';
import { Problem } from '../../base/problem.ts';
import { MAX_UID } from '../../mail/limits.ts';
import { QUARANTINE_FOLDER } from '../../mail/mailbox-name.ts';
import { parseMessageInTurns } from '../../mail/message/mime.ts';
import { encodeStructure } from '../../mail/message/structure/structure-codec.ts';
import { envelopeIn, type HeldRecipient, type QuarantineEnvelope } from '../../mail/quarantine/envelope.ts';
import { asRemoteBytes, FIRST_BYTES } from '../../mail/transit/large-delivery.ts';
import type { ChangePort } from '../change-port.ts';
import { PurgedMail, type PurgeReaders } from '../delivery/purged-mail.ts';
import type { Purge } from '../discovery/purge-rows.ts';
import type { Fact } from '../facts.ts';
import { PIECE_SIZES } from '../limits.ts';
import type { Folder, Mailbox, MessageRow } from '../mail-types.ts';
import { newFlagsBy, planFlags } from '../messages/change-flags.ts';
import { planRemoval } from '../messages/plan-messages.ts';
import type { StoredMessages } from '../messages/stored-messages.ts';
import { outboxRefusal, planLeaving } from '../outbox/plan-outgoing.ts';
import type { PlanContext } from '../plan-context.ts';
import { toOriginalRecipients } from './plan-quarantine.ts';
import { RecipientIndex } from './recipient-index.ts';

export interface HeldMessage {
  /** The UID and a checksum of the trace. It survives a move, and never means another message. */
  readonly id: string;
  readonly folder: Folder;
  readonly row: MessageRow;
  readonly sender: string;
  readonly trace: string;
  readonly acceptedMs: number;
  readonly envelope: QuarantineEnvelope;
  /** The recipients for whom the message is still held. */
  readonly recipients: readonly (HeldRecipient & { readonly keyword: string })[];
}

export class SpamQuarantine {
  readonly #port: ChangePort;
  readonly #stored: StoredMessages;
  /** By quarantine mailbox. */
  readonly #indexes = new Map<number, RecipientIndex>();

  constructor(port: ChangePort, stored: StoredMessages) {
    this.#port = port;
    this.#stored = stored;
  }

  get isOpenToUsers(): boolean {
    return this.#port.state().queries.hasLevel(neededLevel.ownQuarantine);
  }

  /** The present quarantine mailbox and earlier ones, as far as they are in this storage group. */
  *mailboxes(): Generator<Mailbox> {
    const { queries } = this.#port.state();
    const after = (id: number) => queries.settings.nextWithAny(['quarantineAgeLimitMs'], id);
    for (let id = after(0); id !== undefined; id = after(id)) {
      const mailbox = queries.mailboxById(id);
      if (mailbox !== undefined) yield mailbox;
    }
  }

  /** Reads `limit` messages, the newest first. `next` is the `beforeUid` of the next page. */
  page(
    mailboxId: number,
    limit: number,
    beforeUid = MAX_UID,
  ): { messages: readonly HeldMessage[]; next: number | null } {
    const folder = this.#folderOf(mailboxId);
    if (folder === undefined) return { messages: [], next: null };
    const all = this.#stored.uids(folder.id);
    const end = all.findLastIndex((uid) => uid < beforeUid) + 1;
    const uids = [...all.subarray(Math.max(0, end - limit), end)];
    const messages = uids.toReversed().flatMap((uid) => this.#read(folder, uid) ?? []);
    return { messages, next: end > limit ? (uids[0] ?? null) : null };
  }

  /** The messages that name this recipient, the newest first. It may be settled in them. `pace` yields the thread. */
  async *heldFor(mailboxId: number, guid: string, pace: () => Promise<void>): AsyncGenerator<HeldMessage> {
    const folder = this.#folderOf(mailboxId);
    if (folder === undefined) return;
    const known = this.#indexes.get(mailboxId);
    const index = known?.fits(folder) ? known : new RecipientIndex(this.#stored, folder.id);
    this.#indexes.set(mailboxId, index);
    for (const uid of await index.uidsOf(guid, pace)) {
      await pace();
      const held = this.#read(folder, uid);
      if (held !== undefined) yield held;
    }
  }

  /** Whether Search-Mailbox has deleted such mail: by one of a recipient's `purges`, or in the quarantine mailbox. */
  async isPurged(held: HeldMessage, purges: readonly Purge[], readers: PurgeReaders): Promise<boolean> {
    const { queries, wallMs } = this.#port.state();
    const { sender, acceptedMs, row, folder } = held;
    const mailbox = queries.mailboxById(folder.mailboxId);
    const all = [...purges, ...(mailbox === undefined ? [] : queries.purges.covering(mailbox, acceptedMs))];
    const structure = Buffer.from(this.#stored.keptStructure(row.bodyId).bytes);
    const remote = this.#stored.pieces(row.bodyId);
    const mail = new PurgedMail({ sender, acceptedMs, structure, remote, bytes: Buffer.alloc(0) }, readers);
    if (mail.isPurgedBy(all, wallMs)) return true;
    await mail.resolve();
    return mail.isPurgedBy(all, wallMs);
  }

  find(id: string): HeldMessage | undefined {
    const folders = [...this.mailboxes()].flatMap((mailbox) => this.#folderOf(mailbox.id) ?? []);
    return folders.map((folder) => this.#read(folder, Number.parseInt(id, 10))).find((held) => held?.id === id);
  }

  /** Returns the message with the recipients that this call has released it for. Problem('OutboxFull' | …) */
  async release(id: string, references: readonly string[]): Promise<HeldMessage | undefined> {
    const found = this.find(id);
    if (found === undefined) return undefined;
    const content = await this.#originalOf(found);
    return await this.#port.bringIn([content], (state) => {
      const { result, marks, removal } = this.#settle(state, id, references);
      if (result === undefined) return { facts: [], result };
      const { sender, trace, acceptedMs, envelope, recipients } = result;
      const refusal = outboxRefusal(state, envelope.sizeBytes);
      if (refusal !== undefined) throw new Problem(refusal.code, `${refusal.message} See Get-Queue.`);
      const leaving = toOriginalRecipients(
        { ...content, sender, trace, acceptedMs },
        { ...envelope, recipients: [...recipients] },
      );
      return { facts: [...planLeaving(state, [leaving]), ...marks, ...removal], result };
    });
  }

  /** The last recipients are not marked, so that Restore-RecoverableItems can undo their deletion. */
  delete(id: string, references: readonly string[]): Promise<HeldMessage | undefined> {
    return this.#port.change((state) => {
      const { result, marks, removal } = this.#settle(state, id, references);
      if (result !== undefined) this.#port.record(removal.length > 0 ? removal : marks);
      return result;
    });
  }

  #settle(
    state: PlanContext,
    id: string,
    references: readonly string[],
  ): { result?: HeldMessage; marks: Fact[]; removal: Fact[] } {
    const held = this.find(id);
    const recipients = held?.recipients.filter(({ reference }) => references.includes(reference)) ?? [];
    if (held === undefined || recipients.length === 0) return { marks: [], removal: [] };
    const { folder, row } = held;
    const keywords = recipients.map(({ keyword }) => keyword);
    const marked = planFlags(folder.id, [[row]], newFlagsBy({ operation: 'add', flags: 0, keywords }));
    const isLast = recipients.length === held.recipients.length;
    const removal = isLast ? [planRemoval(state, folder, [{ first: row.uid, last: row.uid }])] : [];
    return { result: { ...held, recipients }, marks: marked === undefined ? [] : [marked], removal };
  }

  /** The accepted bytes, without the trace fields. A large message is read piece by piece. */
  async #originalOf({ row, envelope: { sizeBytes } }: HeldMessage) {
    const start = row.sizeBytes - sizeBytes;
    const read = async (offset: number, length: number): Promise<Buffer> =>
      Buffer.from(this.#stored.body(row.bodyId, start + offset, start + Math.min(sizeBytes, offset + length)));
    const yieldTurn = (): Promise<void> => this.#port.yieldTurn();
    const remote = sizeBytes > PIECE_SIZES.wholeBytes ? await asRemoteBytes({ sizeBytes, read }, yieldTurn) : undefined;
    const bytes = await read(0, remote === undefined ? sizeBytes : FIRST_BYTES);
    return { bytes, remote, structure: encodeStructure(await parseMessageInTurns(remote ?? bytes, yieldTurn)) };
  }

  #folderOf(mailboxId: number): Folder | undefined {
    return this.#port.state().queries.folderByName(mailboxId, QUARANTINE_FOLDER);
  }

  /** Undefined also for a message that a client or a script has put into the folder. */
  #read(folder: Folder, uid: number): HeldMessage | undefined {
    const row = this.#port.state().queries.message(folder.id, uid);
    const source = row && this.#stored.contents(row.bodyId).source;
    const [sender, trace] = [source?.sender ?? '', source?.trace ?? ''];
    const envelope = envelopeIn(trace);
    if (row === undefined || envelope === undefined || envelope.sizeBytes > row.sizeBytes) return undefined;
    const recipients = envelope.recipients
      .map((recipient, index) => ({ ...recipient, keyword: `settled-${index}` }))
      .filter(({ keyword }) => !row.keywords.includes(keyword));
    if (recipients.length === 0) return undefined;
    const id = `${uid}-${crc32(Buffer.from(trace)).toString(36)}`;
    return { id, folder, row, sender, trace, acceptedMs: row.internalDateMs, envelope, recipients };
  }
}
