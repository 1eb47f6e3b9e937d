/**
 * Gives memory back at once. V8 frees a buffer only when it collects garbage, and goes through its whole heap after
 * every few MB of new ones: a fifth of all work for large mail. Memory that comes back at once is also used again while
 * the processor's cache still has it.
 *
 * Whoever looks at discarded bytes finds none, and never somebody else's. But the system knows nothing of that. So
 * whoever hands other people's bytes to a socket, which may write them long after, holds them until then.
 */

/** Less is a part of Node's shared pool, or not worth the call. */
const MIN_BYTES = 16 * 1024;

/** By their memory. */
const holds = new WeakMap<ArrayBufferLike, number>();

/** Of bytes that are all of their memory, and that nobody holds. Any others are left to the garbage collector. */
export function discard(bytes: Uint8Array): void {
  if (bytes.length < MIN_BYTES) return;
  const { buffer } = bytes;
  if (bytes.length === buffer.byteLength && buffer instanceof ArrayBuffer && !holds.get(buffer)) buffer.transfer(0);
}

/** Of a result of zlib, which lies in a longer buffer of its own. A short one may lie in Node's shared pool. */
export function discardOutput(bytes: Uint8Array): void {
  if (bytes.length >= Buffer.poolSize) discard(new Uint8Array(bytes.buffer));
}

/** Nothing of `parts` is discarded until the result is called, once. It need not be. */
export function hold(parts: readonly Uint8Array[]): () => void {
  const count = (step: number): void => {
    for (const { buffer } of parts) holds.set(buffer, (holds.get(buffer) ?? 0) + step);
  };
  count(1);
  return () => count(-1);
}
