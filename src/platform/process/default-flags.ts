/**
 * Loads a process's code under V8's default flags. Node ships its own modules precompiled, but V8 rejects that code
 * while a flag of role-memory.ts is set, and compiles each module again at every start.
 */
import { setFlagsFromString } from 'node:v8';

/** To be called once, before any thread starts. */
export async function withDefaultFlags<T>(load: () => Promise<T>): Promise<T> {
  // V8 has sized the main thread's heap by now. The flag stays off, or each further thread would take as much.
  setFlagsFromString('--initial-old-space-size=0');
  if (!process.execArgv.includes('--optimize-for-size')) return await load();
  setFlagsFromString('--no-optimize-for-size');
  return await load().finally(() => setFlagsFromString('--optimize-for-size'));
}
