/**
 * DEFLATE in both directions over a client's socket (RFC 4978), which it stands in for. It lives in the front end,
 * because the two streams go on through a takeover.
 *
 * Most connections are quiet, and a compressor holds a quarter of a megabyte. So none is kept. Each piece is compressed
 * by itself and ends at a byte, with the last bytes before it as its dictionary: behind each other they are one stream.
 *
 * What comes in may swell a thousandfold. It is inflated only as fast as it is read, a chunk at a time.
 */
import type net from 'node:net';
import { Duplex } from 'node:stream';
import { constants, createInflateRaw, deflateRawSync } from 'node:zlib';
import type { ReadScheduler } from '../../base/wire/read-scheduler.ts';
import { compressionLimits } from '../limits.ts';

type Done = (error?: Error | null) => void;

export class CompressedStream extends Duplex {
  readonly #socket: net.Socket;
  readonly #turns: ReadScheduler;
  readonly #inflater = createInflateRaw({ chunkSize: compressionLimits.inflatedChunkBytes });
  #dictionary: Buffer = Buffer.alloc(0);
  #takenBytes = 0;

  /** Nobody else reads from `socket` any more. A stream that is wrong, or has an end, is an error. */
  constructor(socket: net.Socket, turns: ReadScheduler) {
    super({ readableHighWaterMark: compressionLimits.inflatedChunkBytes });
    this.#socket = socket;
    this.#turns = turns;
    const inflater = this.#inflater;
    inflater.on('data', (bytes: Buffer) => this.push(bytes) || inflater.pause());
    inflater.on('error', (error) => this.destroy(error));
    inflater.on('end', () => this.destroy(new Error('The compressed stream has ended')));
    socket.once('close', () => this.destroy());
    socket.pipe(inflater, { end: false });
  }

  /** As a socket counts them: also those that still wait. */
  get bytesWritten(): number {
    return this.#takenBytes + this.writableLength;
  }

  override _read(): void {
    this.#inflater.resume();
  }

  override _writev(chunks: readonly { readonly chunk: Buffer }[], done: Done): void {
    this.#send(Buffer.concat(chunks.map(({ chunk }) => chunk)), done);
  }

  override _write(bytes: Buffer, _encoding: string, done: Done): void {
    this.#send(bytes, done);
  }

  override _final(done: Done): void {
    this.#endSocket();
    done();
  }

  override _destroy(error: Error | null, done: Done): void {
    this.#endSocket();
    done(error);
  }

  /** Whatever still comes is dropped as it is, so that the client's end is seen. */
  #endSocket(): void {
    this.#socket.unpipe(this.#inflater);
    this.#inflater.destroy();
    this.#socket.end();
    this.#socket.resume();
  }

  /** Piece by piece, each when the system has taken the one before and the turn has room. */
  #send(bytes: Buffer, done: Done): void {
    if (bytes.length === 0 || this.destroyed) return done();
    const piece = bytes.subarray(0, compressionLimits.pieceBytes);
    this.#socket.write(this.#deflated(piece), (error) => {
      if (error) return done(error);
      this.#takenBytes += piece.length;
      this.#turns.spend(piece.length * compressionLimits.workFactor, () =>
        this.#send(bytes.subarray(piece.length), done),
      );
    });
  }

  #deflated(piece: Buffer): Buffer {
    const dictionary = this.#dictionary;
    const { dictionaryBytes, effort: level } = compressionLimits;
    const last = Buffer.concat([dictionary, piece.subarray(-dictionaryBytes)]).subarray(-dictionaryBytes);
    // Memory of its own: a part of Node's pool would keep all of that alive.
    if (dictionary.length < last.length) this.#dictionary = Buffer.allocUnsafeSlow(last.length);
    const deflated = deflateRawSync(piece, { level, dictionary, finishFlush: constants.Z_SYNC_FLUSH });
    last.copy(this.#dictionary);
    return deflated;
  }
}
