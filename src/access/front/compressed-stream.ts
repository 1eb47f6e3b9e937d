/**
 * Wraps a client's socket with DEFLATE in both directions (RFC 4978). It runs in the front end, because the two
 * compressed streams must survive a failover.
 *
 * Most connections are idle, and a compressor holds a quarter of a megabyte, so none is kept. Each piece is compressed
 * separately, ends on a byte boundary and uses the preceding bytes as its dictionary: together they form one stream.
 *
 * Input may expand a thousandfold, so it is inflated one chunk at a time, only as fast as it is read.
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

  /** Becomes the only reader of `socket`. Input that is invalid or ends the DEFLATE stream is an error. */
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

  /** Further input is dropped without being inflated, so that the client's close is noticed. */
  #endSocket(): void {
    this.#socket.unpipe(this.#inflater);
    this.#inflater.destroy();
    this.#socket.end();
    this.#socket.resume();
  }

  /** Sends each piece once the kernel has accepted the previous one and the scheduler allows more work. */
  #send(bytes: Buffer, done: Done): void {
    if (bytes.length === 0 || this.destroyed) return done();
    const piece = bytes.subarray(0, compressionLimits.pieceBytes);
    this.#socket.write(this.#deflated(piece), (error) => {
      if (error) return done(error);
      this.#turns.spend(piece.length * compressionLimits.workFactor, () =>
        this.#send(bytes.subarray(piece.length), done),
      );
    });
  }

  #deflated(piece: Buffer): Buffer {
    const dictionary = this.#dictionary;
    const { dictionaryBytes, effort: level } = compressionLimits;
    const last = Buffer.concat([dictionary, piece.subarray(-dictionaryBytes)]).subarray(-dictionaryBytes);
    // A slice of Node's shared pool would keep the whole pool alive.
    if (dictionary.length < last.length) this.#dictionary = Buffer.allocUnsafeSlow(last.length);
    const deflated = deflateRawSync(piece, { level, dictionary, finishFlush: constants.Z_SYNC_FLUSH });
    last.copy(this.#dictionary);
    return deflated;
  }
}
