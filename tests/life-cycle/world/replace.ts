/** Replaces a member of a product class or table for a while. Unlike `mock.method`, it does not record every call. */

export type Undo = () => void;

export function replace<T extends object, K extends keyof T>(
  target: T,
  name: K,
  change: (original: T[K]) => T[K],
): Undo {
  const original = target[name];
  target[name] = change(original);
  return () => {
    target[name] = original;
  };
}
