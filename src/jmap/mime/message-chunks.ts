/** Collects the bytes of a new message without joining them, up to the size that the store accepts. */
import type { YieldTurn } from '../../base/async/turns.ts';
import { eachPiece, type Pieces, piecesInOrder } from '../../base/pieces.ts';
import { KIB, MIB } from '../../base/units.ts';
import { withBinaryPartsEncoded } from '../../mail/message/binary-parts.ts';
import { ContentScanner } from '../../mail/message/content.ts';
import { repairPieces } from '../../mail/message/repaired-content.ts';
import { MAX_MESSAGE_BYTES } from '../../store/limits.ts';
import { SetError } from '../core/errors.ts';

export class MessageChunks {
  readonly #chunks: Buffer[] = [];
  #sizeBytes = 0;

  /** SetError('tooLarge') */
  add(content: Buffer | string): void {
    const chunk = typeof content === 'string' ? Buffer.from(content) : content;
    this.#sizeBytes += chunk.length;
    checkMessageSize(this.#sizeBytes);
    this.#chunks.push(chunk);
  }

  pieces(): Pieces {
    const chunks = this.#chunks;
    return piecesInOrder(this.#sizeBytes, async function* () {
      yield* chunks;
    });
  }
}

export function checkMessageSize(sizeBytes: number): void {
  if (sizeBytes <= MAX_MESSAGE_BYTES) return;
  const state = `it is larger than ${MAX_MESSAGE_BYTES / MIB} MiB`;
  throw new SetError('tooLarge', `Cannot save the email: ${state}. Remove an attachment.`);
}

/** Tells a message from other files. It may start with the separator line of an mbox file. */
export async function startsWithHeader({ read, sizeBytes }: Pieces): Promise<boolean> {
  const start = await read(0, Math.min(sizeBytes, KIB));
  return /^(?:From .*\r?\n)?[A-Za-z0-9][!-9;-~]*[ \t]*:/.test(start.toString('latin1'));
}

/** The message with CR LF line ends and without NULs, as IMAP's APPEND would store it. SetError('tooLarge') */
export async function repairMessage(message: Pieces, yieldTurn: YieldTurn): Promise<Pieces> {
  const scanner = new ContentScanner();
  for await (const piece of eachPiece(message, yieldTurn)) scanner.add(piece);
  scanner.finish();
  if (scanner.isClean) return message;
  const encoded = await encodeBinaryParts(message, yieldTurn);
  const repaired = new MessageChunks();
  const put = (piece: Buffer): Promise<void> => {
    repaired.add(Buffer.from(piece));
    return yieldTurn();
  };
  return (await repairPieces(encoded, put, yieldTurn)) ? repaired.pieces() : encoded;
}

async function encodeBinaryParts(message: Pieces, yieldTurn: YieldTurn): Promise<Pieces> {
  const rewritten = await withBinaryPartsEncoded(message, yieldTurn);
  if (rewritten === undefined) return message;
  const chunks = new MessageChunks();
  for await (const piece of rewritten) chunks.add(piece);
  return chunks.pieces();
}
