/** Writes a draft as a MIME message, in steps. The same input gives the same bytes, and so the same email id. */
import { isAscii } from 'node:buffer';
import { present } from '../../base/assert.ts';
import type { YieldTurn } from '../../base/async/turns.ts';
import { type Pieces, piecesOf, streamOfPieces } from '../../base/pieces.ts';
import { KIB } from '../../base/units.ts';
import { formatMessageDate } from '../../mail/internal-date.ts';
import { cutText } from '../../mail/message/encoding/raw-text.ts';
import { writeMimeHeader } from '../../mail/message/header/write-fields.ts';
import { base64Encoder, quotedPrintableEncoder } from '../../mail/transit/wire/wire-encoders.ts';
import type { DraftPart } from '../mime/draft.ts';
import { MessageChunks, repairMessage } from './message-chunks.ts';

const STEP_BYTES = 64 * KIB;
/** Anything but short lines of printable ASCII without trailing blanks. */
const NEEDS_ENCODING = /[^\t\n -~]|^.{79}|[ \t]$/m;

interface WriteOptions {
  /** Hex digits for the Message-ID and the boundaries. No other message may have them. */
  readonly token: string;
  readonly domain: string;
  readonly nowMs: number;
  readonly blobs: ReadonlyMap<string, Pieces>;
  readonly yieldTurn: YieldTurn;
}

/** SetError('tooLarge') */
export async function writeMessage(root: DraftPart, options: WriteOptions): Promise<Pieces> {
  const output = new MessageChunks();
  const required = {
    Date: formatMessageDate(options.nowMs),
    'Message-ID': `<${options.token}@${options.domain}>`,
    'MIME-Version': '1.0',
  };
  for (const [name, value] of Object.entries(required))
    if (!root.fields.get(name.toLowerCase())?.text) output.add(`${name}: ${value}\r\n`);
  await new PartWriter(output, options).write(root, true);
  return output.pieces();
}

class PartWriter {
  readonly #output: MessageChunks;
  readonly #options: WriteOptions;
  #boundaries = 0;

  constructor(output: MessageChunks, options: WriteOptions) {
    this.#output = output;
    this.#options = options;
  }

  async write(part: DraftPart, isRoot = false): Promise<void> {
    const { type, parameters, fields, body } = part;
    await this.#options.yieldTurn();
    this.#output.add(Array.from(fields.values(), ({ text }) => text).join(''));
    if ('parts' in body) return await this.#multipart(part, body.parts);
    this.#output.add(writeMimeHeader('Content-Type', type, parameters));
    if ('text' in body && type.startsWith('text/')) return await this.#text(body.text, isRoot);
    const content =
      'text' in body ? piecesOf(Buffer.from(body.text)) : present(this.#options.blobs.get(body.blobId), 'It is open');
    // RFC 2046 5.2 allows no base64 for attached messages, except for those of RFC 6532.
    await (/^message\/(?!global)/.test(type) ? this.#message(content) : this.#base64(content));
  }

  async #multipart({ type, parameters }: DraftPart, parts: readonly DraftPart[]): Promise<void> {
    const boundary = `=_${++this.#boundaries}_${this.#options.token}`;
    this.#output.add(writeMimeHeader('Content-Type', type, [...parameters, { name: 'boundary', value: boundary }]));
    for (const part of parts) {
      this.#output.add(`\r\n--${boundary}\r\n`);
      await this.write(part);
    }
    this.#output.add(`\r\n--${boundary}--\r\n`);
  }

  async #text(text: string, isRoot: boolean): Promise<void> {
    // A message must end with a line break. A quoted-printable soft break adds one without changing the text.
    const needsSoftBreak = isRoot && text !== '' && !text.endsWith('\n');
    if (!needsSoftBreak && text.length <= STEP_BYTES && !NEEDS_ENCODING.test(text))
      return this.#output.add(`\r\n${text.replaceAll('\n', '\r\n')}`);
    this.#output.add('Content-Transfer-Encoding: quoted-printable\r\n\r\n');
    const encode = quotedPrintableEncoder(false);
    for (let rest = text; rest !== '';) {
      const piece = cutText(rest, rest[STEP_BYTES] === '\n' ? STEP_BYTES + 1 : STEP_BYTES);
      rest = rest.slice(piece.length);
      // Copying the bytes lets the encoder's oversized buffer be freed.
      this.#output.add(Buffer.from(encode(Buffer.from(piece.replace(/\r?\n/g, '\r\n')), rest === '')));
      await this.#options.yieldTurn();
    }
    if (needsSoftBreak) this.#output.add('=\r\n');
  }

  async #base64(content: Pieces): Promise<void> {
    this.#output.add('Content-Transfer-Encoding: base64\r\n\r\n');
    const encode = base64Encoder(false);
    for await (const piece of this.#steps(content)) this.#output.add(encode(piece, false));
    this.#output.add(encode(Buffer.alloc(0), true));
  }

  async #message(content: Pieces): Promise<void> {
    const pieces = await Array.fromAsync(this.#steps(await repairMessage(content, this.#options.yieldTurn)));
    this.#output.add(pieces.every((piece) => isAscii(piece)) ? '\r\n' : 'Content-Transfer-Encoding: 8bit\r\n\r\n');
    for (const piece of pieces) this.#output.add(piece);
  }

  async *#steps(content: Pieces): AsyncGenerator<Buffer> {
    for await (const piece of streamOfPieces(content, STEP_BYTES)) {
      yield piece;
      await this.#options.yieldTurn();
    }
  }
}
