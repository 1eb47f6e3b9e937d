/**
 * Lets several processes share one port. A caller names its target in the unencrypted TLS ClientHello (RFC 6066 3),
 * then waits. The port's owner reads that message and hands the connection over, without a key or any part in the
 * handshake. The name proves nothing: it only selects the process that checks the certificate.
 */
import { createServer, type Server, type Socket } from 'node:net';
import { messageOf } from '../../../base/problem.ts';

/** RFC 8446 5.1 and 4. */
const HANDSHAKE_RECORD = 22;
const RECORD_HEAD_BYTES = 5;
const MAX_RECORD_BYTES = 16_384;
const CLIENT_HELLO = 1;
/** The message's type and length, a version, and 32 random bytes. */
const FIXED_BYTES = 38;
/** Sizes of the length fields before the session id, the cipher suites and the compression methods. */
const SKIPPED_LENGTH_BYTES = [1, 2, 1];
const SERVER_NAME = 0;
/** The header of the server name extension: the length of its list, and the type and length of the first name. */
const NAME_HEAD_BYTES = 5;

export interface HelloReaderOptions {
  readonly limitMs: () => number;
  /** `hello` is back in the socket's buffer, and the socket is paused. */
  readonly onHello: (socket: Socket, hello: Buffer) => void;
  readonly onFault: (remoteAddress: string, reason: string) => void;
}

/** The returned server is not listening yet. Input that is not TLS is passed on unchanged, for TLS to refuse. */
export function createHelloReader(options: HelloReaderOptions): Server {
  // A paused socket goes on reading until its buffer is full, and would take bytes from the process that receives it.
  return createServer({ highWaterMark: 1 }, (socket) => readHello(socket, options));
}

function readHello(socket: Socket, options: HelloReaderOptions): void {
  const { onHello, onFault } = options;
  const limitMs = options.limitMs();
  const { remoteAddress = '' } = socket;
  let bytes: Buffer = Buffer.alloc(0);
  let reason = 'it closed before the handshake';
  const timer = setTimeout(() => socket.destroy(new Error(`no handshake within ${limitMs} ms`)), limitMs);
  const onClose = (): void => {
    clearTimeout(timer);
    onFault(remoteAddress, reason);
  };
  const onData = (chunk: Buffer): void => {
    bytes = Buffer.concat([bytes, chunk]);
    if (bytes.length < firstRecordBytes(bytes)) return;
    clearTimeout(timer);
    socket.off('data', onData).off('close', onClose).pause().unshift(bytes);
    onHello(socket, bytes);
  };
  socket.on('data', onData).once('close', onClose);
  socket.on('error', (error) => {
    reason = messageOf(error);
  });
}

/** The length of the first TLS record, as far as `bytes` show it. 0 if they do not begin a handshake record. */
function firstRecordBytes(bytes: Buffer): number {
  if (bytes[0] !== HANDSHAKE_RECORD) return 0;
  if (bytes.length < RECORD_HEAD_BYTES) return RECORD_HEAD_BYTES;
  const length = bytes.readUInt16BE(RECORD_HEAD_BYTES - 2);
  return length > MAX_RECORD_BYTES ? 0 : RECORD_HEAD_BYTES + length;
}

/** Undefined if the ClientHello names no server, or `hello` is not a ClientHello in one record. */
export function serverNameIn(hello: Buffer): string | undefined {
  const message = hello.subarray(RECORD_HEAD_BYTES, firstRecordBytes(hello));
  if (message[0] !== CLIENT_HELLO) return undefined;
  let at = FIXED_BYTES;
  for (const lengthBytes of SKIPPED_LENGTH_BYTES) {
    if (at + lengthBytes > message.length) return undefined;
    at += lengthBytes + message.readUIntBE(at, lengthBytes);
  }
  // After the total length of the extensions, each one has a type and a length.
  for (at += 2; at + 4 <= message.length;) {
    const [type, end] = [message.readUInt16BE(at), at + 4 + message.readUInt16BE(at + 2)];
    if (end > message.length) return undefined;
    if (type === SERVER_NAME) return message.toString('latin1', at + 4 + NAME_HEAD_BYTES, end);
    at = end;
  }
  return undefined;
}
