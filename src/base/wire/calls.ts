/**
 * Calls between two processes of one host, which are of one version and trust each other: a table of functions at one
 * end is the whole protocol, and the other end takes its types from it. Bodies are JSON: these are a few messages a
 * second, and people read them in traces. Between hosts, method.ts is used.
 */
import type { Rpc, RpcHandler } from './rpc.ts';

export type Calls<C> = { readonly [Name in keyof C]: (...args: never) => unknown };

function json(value: unknown): Buffer {
  return Buffer.from(JSON.stringify(value ?? null));
}

/** JSON would make null of an optional argument that is left out. */
function jsonOfArguments(args: readonly unknown[]): Buffer {
  return json(args.slice(0, args.findLastIndex((each) => each !== undefined) + 1));
}

/** For an Rpc. */
export function noticesFor<C extends Calls<C>>(calls: C): Record<string, (body: Buffer) => unknown> {
  const entries = Object.entries(calls as object) as [string, (...args: unknown[]) => unknown][];
  return Object.fromEntries(entries.map(([name, call]) => [name, (body) => call(...JSON.parse(body.toString()))]));
}

/** For an Rpc. `beforeAnswer`: called when one has been carried out. */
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
