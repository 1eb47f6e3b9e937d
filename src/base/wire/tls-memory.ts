/**
 * Keeps idle TLS connections small. Node gives a socket an input buffer as large as its first read may be, 64 KiB, and
 * an output buffer as large as its largest write, and frees neither before the socket closes. With these functions a
 * connection keeps about 20 KiB.
 */
import { KIB } from '../units.ts';

const tlsMemoryLimits = {
  /** Below Node's smallest input buffer of 1 KiB. It adds one of 16 KiB when a read fills that. */
  helloPieceBytes: 1_000,
  /** With its record's header and tag, a piece fits into one of Node's output buffers of 16 KiB. */
  pieceBytes: 16 * KIB - 128,
};

/** RFC 8446 5.1 */
const RECORD = { headerBytes: 5, handshakeStart: 0x1603, maxBytes: 16 * KIB };

type Done = (error?: Error | null) => void;
type PlainSocket = NodeJS.ReadableStream & { destroy(): unknown };

/** The methods through which a stream of Node writes. */
interface TlsSocket {
  _write(chunk: Buffer | string, encoding: BufferEncoding, done: Done): void;
  _writev?(chunks: { chunk: Buffer | string; encoding: BufferEncoding }[], done: Done): void;
}

/**
 * Calls `startTls` when the client's first bytes have arrived. They wait in the socket in small pieces, and the first
 * piece decides the size of the input buffer. If the client closes first, so does the socket.
 */
export function afterFirstBytes(socket: PlainSocket, startTls: () => void): void {
  const close = (): void => void socket.destroy();
  socket.once('end', close).once('data', (bytes: Buffer) => {
    socket.off('end', close).pause();
    // Node goes on feeding pieces after one has closed the socket, and would throw. Part of a record closes none.
    const stepBytes = isWithinHandshakeRecord(bytes) ? tlsMemoryLimits.helloPieceBytes : bytes.length;
    for (let end = bytes.length; end > 0; end -= stepBytes)
      socket.unshift(bytes.subarray(Math.max(0, end - stepBytes), end));
    startTls();
  });
  socket.resume();
}

function isWithinHandshakeRecord(bytes: Buffer): boolean {
  if (bytes.length < RECORD.headerBytes || bytes.readUInt16BE(0) !== RECORD.handshakeStart) return false;
  const contentBytes = bytes.readUInt16BE(3);
  return contentBytes <= RECORD.maxBytes && bytes.length <= RECORD.headerBytes + contentBytes;
}

/** For `ALPNCallback`. With `ALPNProtocols`, each socket would pin 64 KiB of Node's shared buffer pool. */
export function onlyProtocol(name: string): (offer: { protocols: string[] }) => string | undefined {
  return ({ protocols }) => (protocols.includes(name) ? name : undefined);
}

/** Makes a TLS socket encrypt one piece at a time. Its callers see no difference, also in back-pressure. */
export function writeInPieces(socket: TlsSocket): void {
  socket._write = writeOne;
  socket._writev = writeMany;
}

function writeOne(this: TlsSocket, chunk: Buffer | string, encoding: BufferEncoding, done: Done): void {
  writeMany.call(this, [{ chunk, encoding }], done);
}

function writeMany(this: TlsSocket, chunks: { chunk: Buffer | string; encoding: BufferEncoding }[], done: Done): void {
  const parts = chunks.map(({ chunk, encoding }) => (typeof chunk === 'string' ? Buffer.from(chunk, encoding) : chunk));
  const pieces = piecesOf(parts);
  const original = Object.getPrototypeOf(this) as TlsSocket;
  const writeNext: Done = (error) => {
    const piece = error ? undefined : pieces.next().value;
    if (piece === undefined) done(error);
    else original._write.call(this, piece, 'buffer' as BufferEncoding, writeNext);
  };
  writeNext();
}

/** Every piece but the last is full, so that short parts share a record and a system call. */
function* piecesOf(parts: readonly Buffer[]): Generator<Buffer, undefined> {
  const { pieceBytes } = tlsMemoryLimits;
  let gathered: Buffer[] = [];
  let roomBytes = pieceBytes;
  for (let part of parts) {
    while (part.length >= roomBytes) {
      yield joined([...gathered, part.subarray(0, roomBytes)]);
      part = part.subarray(roomBytes);
      gathered = [];
      roomBytes = pieceBytes;
    }
    if (part.length > 0) gathered.push(part);
    roomBytes -= part.length;
  }
  if (gathered.length > 0) yield joined(gathered);
}

function joined(parts: readonly Buffer[]): Buffer {
  return parts.length === 1 ? (parts[0] as Buffer) : Buffer.concat(parts);
}
