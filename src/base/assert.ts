/**
 * A failed assertion is a bug in Holdfast, never bad input. Assertions are on in production, and in the core they end
 * the process, because a store whose state is inconsistent must not keep serving.
 */
export class AssertionError extends Error {
  override name = 'AssertionError';
}

export function assert(condition: unknown, message: string): asserts condition {
  if (!condition) throw new AssertionError(message);
}

/** Builds its message only on failure, because it runs for every number that is written. */
export function assertUnsigned(value: number): void {
  if (!Number.isSafeInteger(value) || value < 0) throw new AssertionError(`Not a safe unsigned integer: ${value}`);
}

/** Returns a value that the program's logic guarantees to exist. */
export function present<T>(value: T | undefined | null, message: string): T {
  assert(value !== undefined && value !== null, message);
  return value;
}

export function unreachable(value: never): never {
  throw new AssertionError(`Reached a case that does not exist: ${String(value)}`);
}
