/**
 * Frees buffers at once. V8 frees them only during garbage collection, and runs a full one after every few MB of new
 * buffers: a fifth of all work for large mail. Memory that is freed at once is also reused while still in the cache.
 *
 * JavaScript sees a discarded buffer as empty, never as other data. Native writes have no such protection. So code that
 * passes a borrowed buffer to a socket, which may write it much later, must `hold` it until then.
 */

/** A smaller buffer is part of Node's shared pool, or not worth the call. */
const MIN_BYTES = 16 * 1024;

const holds = new WeakMap<ArrayBufferLike, number>();

/** Frees `bytes` if they span their whole ArrayBuffer and are not held. Otherwise it does nothing. */
export function discard(bytes: Uint8Array): void {
  if (bytes.length < MIN_BYTES) return;
  const { buffer } = bytes;
  if (bytes.length === buffer.byteLength && buffer instanceof ArrayBuffer && !holds.get(buffer)) buffer.transfer(0);
}

/** Frees a zlib result, which is a view of a larger private buffer. A short one may be in Node's shared pool. */
export function discardOutput(bytes: Uint8Array): void {
  const isPrivate = bytes.length >= Buffer.poolSize || bytes.buffer.byteLength > 2 * Buffer.poolSize;
  if (isPrivate) discard(new Uint8Array(bytes.buffer));
}

/** Protects `parts` from `discard` until the returned function is called. Call it at most once. */
export function hold(parts: readonly Uint8Array[]): () => void {
  const count = (step: number): void => {
    for (const { buffer } of parts) holds.set(buffer, (holds.get(buffer) ?? 0) + step);
  };
  count(1);
  return () => count(-1);
}
