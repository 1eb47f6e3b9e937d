/**
 * Repeats how version 0.5.0 decoded text, with its faults. An import recognises a message by its bytes and derives UIDs
 * from names, so it needs that text to find what 0.5.0 has stored.
 */

let isFormer = false;

/** `convert` must be synchronous. As a parameter, the mode would pass through every reader of an item. */
export function withFormerDecoding<T>(convert: () => T): T {
  const outer = isFormer;
  isFormer = true;
  try {
    return convert();
  } finally {
    isFormer = outer;
  }
}

export function isFormerDecoding(): boolean {
  return isFormer;
}

/** Node's decoder, which 0.5.0 preferred. It lacks most Korean syllables and the characters of Hong Kong. */
export function formerDecoder(label: string): ((bytes: Uint8Array) => string) | undefined {
  try {
    const decoder = new TextDecoder(label);
    return (bytes) => decoder.decode(bytes);
  } catch (error) {
    // TextDecoder throws a RangeError for an unknown name, and offers no other way to check one.
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}
