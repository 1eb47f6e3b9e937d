/**
 * Calls between two processes of one host, which run the same version and trust each other. One end's table of
 * functions is the whole protocol, and the other end derives its types from it. Bodies are JSON, because there are only
 * a few per second and they should be readable in traces. Calls between hosts use method.ts.
 */
import type { Rpc, RpcHandler } from './rpc.ts';

export type Calls<C> = { readonly [Name in keyof C]: (...args: never) => unknown };

function json(value: unknown): Buffer {
  return Buffer.from(JSON.stringify(value ?? null));
}

/** Drops trailing undefined arguments, which JSON would turn into null. */
function jsonOfArguments(args: readonly unknown[]): Buffer {
  return json(args.slice(0, args.findLastIndex((each) => each !== undefined) + 1));
}

/** The table as notice handlers for an Rpc. */
export function noticesFor<C extends Calls<C>>(calls: C): Record<string, (body: Buffer) => unknown> {
  const entries = Object.entries(calls as object) as [string, (...args: unknown[]) => unknown][];
  return Object.fromEntries(entries.map(([name, call]) => [name, (body) => call(...JSON.parse(body.toString()))]));
}

/** The table as request handlers for an Rpc. `beforeAnswer` runs after each successful call. */
export function handlersFor<C extends Calls<C>>(calls: C, beforeAnswer?: () => void): Record<string, RpcHandler> {
  const handlerOf = (call: (body: Buffer) => unknown) => async (body: Buffer) => {
    const result = await call(body);
    beforeAnswer?.();
    return json(result);
  };
  return Object.fromEntries(Object.entries(noticesFor(calls)).map(([name, call]) => [name, handlerOf(call)]));
}

/** Makes the functions that call the other end's table `C`. They reject as Rpc does. */
export function callsOver<C extends Calls<C>>(rpc: () => Pick<Rpc, 'ask' | 'notify'>) {
  return {
    question:
      <Name extends keyof C & string>(name: Name, timeoutMs: number) =>
      async (...args: Parameters<C[Name]>): Promise<Awaited<ReturnType<C[Name]>>> =>
        JSON.parse((await rpc().ask(name, jsonOfArguments(args), timeoutMs)).toString()) ?? undefined,
    notice:
      <Name extends keyof C & string>(name: Name) =>
      (...args: Parameters<C[Name]>): void =>
        rpc().notify(name, jsonOfArguments(args)),
  };
}
