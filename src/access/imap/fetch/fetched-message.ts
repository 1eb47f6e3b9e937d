/** One message during a FETCH. Its structure is looked up once, however many parts are requested. */
import type { Steps } from '../../../base/async/turns.ts';
import { asBuffer } from '../../../base/bytes.ts';
import { readWholeEnvelope } from '../../../mail/message/header/envelope.ts';
import { hasGlobalPart, type MessageStructure, parseMessageInTurns } from '../../../mail/message/mime.ts';
import type { ByteRange } from '../../../mail/message/section.ts';
import { encodeEnvelope, encodeStructure } from '../../../mail/message/structure/structure-codec.ts';
import type { MailQueries } from '../../../mailbox/account/mail-queries.ts';
import { type ObjectKey, objectIdOf } from '../../../mailbox/account/object-ids.ts';
import type { TimeSlice } from '../../../mailbox/account/time-slice.ts';
import type { Folder, KeptStructure, MessageRow } from '../../../store/mail-types.ts';
import type { SessionServices } from '../session-services.ts';
import type { ResponseBuffer } from '../wire/response-buffer.ts';
import { printBody, type WholeEnvelope } from './print-structure.ts';
import type { StructureCache } from './structure-cache.ts';

const GLOBAL = Buffer.from('global');

/** IMAP4rev2 looks into a message/global (RFC 9051 7.5.2). For IMAP4rev1, and in what is stored, it is a leaf. */
export function hasGlobalMessage(
  { store, structures }: Pick<SessionServices, 'store' | 'structures'>,
  { bodyId }: MessageRow,
): boolean {
  return !structures.has(bodyId) && namesGlobal(store.keptStructure(bodyId)) && hasGlobalPart(store.structure(bodyId));
}

function namesGlobal({ bytes }: KeptStructure): boolean {
  return asBuffer(bytes).includes(GLOBAL);
}

export class FetchedMessage {
  readonly row: MessageRow;
  readonly #store: MailQueries;
  readonly #structures: StructureCache;
  #structure: MessageStructure | undefined;
  #keptStructure: KeptStructure | undefined;
  /** By the start of their headers. */
  #wholeEnvelopes: Map<number, Buffer> | undefined;
  #lackingEnvelopes: ByteRange[] | undefined;

  constructor({ store, structures }: Pick<SessionServices, 'store' | 'structures'>, row: MessageRow) {
    this.#store = store;
    this.#structures = structures;
    this.row = row;
  }

  structure(): MessageStructure {
    this.#structure ??= this.#store.structure(this.row.bodyId);
    return this.#structure;
  }

  keptStructure(): KeptStructure {
    this.#keptStructure ??= this.#store.keptStructure(this.row.bodyId);
    return this.#keptStructure;
  }

  /** From now on its structure is that of IMAP4rev2. Problem('BodyDamaged') */
  async openGlobalMessages(slice: TimeSlice): Promise<void> {
    const { stored } = this.#store;
    await slice.through(stored.checkBody(this.row.bodyId));
    this.#structure = await parseMessageInTurns(stored.pieces(this.row.bodyId), slice.step, undefined, {
      opensGlobal: true,
    });
    this.#keptStructure = { bytes: encodeStructure(this.#structure), addedBytes: 0 };
  }

  savedMs(folder: Folder): number {
    return this.#store.stored.savedMs(folder.id, this.row);
  }

  /** Problem('BodyDamaged') */
  objectId({ mailboxId }: Folder, key: ObjectKey): string {
    return objectIdOf(this.#store, mailboxId, this.row.bodyId, key);
  }

  printBodyStructure(response: ResponseBuffer): void {
    const { bodyId } = this.row;
    if (this.#structures.print(response, bodyId)) return;
    const start = response.length;
    printBody(response, this.keptStructure(), true, this.wholeEnvelope);
    // What is kept is right for both versions of IMAP.
    if (!this.lacksEnvelopes && !namesGlobal(this.keptStructure())) this.#structures.keep(bodyId, response, start);
  }

  readonly wholeEnvelope: WholeEnvelope = (header) => {
    const known = this.#wholeEnvelopes?.get(header.start);
    this.#lackingEnvelopes ??= [];
    if (known === undefined) this.#lackingEnvelopes.push(header);
    return known;
  };

  /** An envelope was printed cut short. The item must be printed again after `readEnvelopes`. */
  get lacksEnvelopes(): boolean {
    return Boolean(this.#lackingEnvelopes?.length);
  }

  /** Problem('BodyDamaged') */
  *readEnvelopes(): Steps<void> {
    this.#wholeEnvelopes ??= new Map();
    for (const { start, end } of this.#lackingEnvelopes?.splice(0) ?? []) {
      const envelope = yield* readWholeEnvelope(this.readHeader(start, end));
      this.#wholeEnvelopes.set(start, yield* encodeEnvelope(envelope));
      yield;
    }
  }

  /** Problem('BodyDamaged') */
  copy(range: ByteRange, response: ResponseBuffer): void {
    this.#store.stored.copyBody(this.row.bodyId, range, (bytes) => response.bytes(bytes));
  }

  /** Problem('BodyDamaged') */
  readonly readHeader = (start: number, end: number): Buffer => this.#store.body(this.row.bodyId, start, end);
}
