/** One message while FETCH answers for it: its structure is looked up once, however many parts are asked for. */
import type { MessageStructure } from '../../../mail/message/mime.ts';
import type { ByteRange } from '../../../mail/message/section.ts';
import type { MailQueries } from '../../../mailbox/account/account.ts';
import { type ObjectKey, objectIdOf } from '../../../mailbox/account/object-ids.ts';
import type { KeptStructure, MessageRow } from '../../../store/mail-store.ts';
import type { SessionContext } from '../command.ts';
import type { AnswerBytes } from '../wire/answer-bytes.ts';
import type { KnownStructures } from './known-structures.ts';
import { printBody } from './print-structure.ts';

export class FetchedMessage {
  readonly row: MessageRow;
  readonly #store: MailQueries;
  readonly #structures: KnownStructures;
  #structure: MessageStructure | undefined;
  #keptStructure: KeptStructure | undefined;

  constructor({ store, structures }: Pick<SessionContext, 'store' | 'structures'>, row: MessageRow) {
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

  /** Problem('BodyDamaged') */
  objectId(key: ObjectKey): string {
    return objectIdOf(this.#store, this.row.bodyId, key);
  }

  printBodyStructure(answer: AnswerBytes): void {
    const { bodyId } = this.row;
    if (this.#structures.print(answer, bodyId)) return;
    const start = answer.length;
    printBody(answer, this.keptStructure(), true, this.readHeader);
    this.#structures.keep(bodyId, answer, start);
  }

  /** Problem('BodyDamaged') */
  copy(range: ByteRange, answer: AnswerBytes): void {
    this.#store.stored.copyBody(this.row.bodyId, range, (bytes) => answer.bytes(bytes));
  }

  /** Problem('BodyDamaged') */
  readonly readHeader = (start: number, end: number): Buffer => this.#store.body(this.row.bodyId, start, end);
}
