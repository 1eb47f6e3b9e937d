/**
 * Declares an RPC method as one value: its name, request and response schemas, allowed callers and timeout. Both ends
 * derive their types and validation from it, so they cannot drift apart.
 *
 * Hosts may run different versions, so everything from the other end is validated. The schemas use valibot and not zod,
 * which saves 12 MB in each copy's process.
 */

import * as v from 'valibot';
import type { Steps } from '../async/turns.ts';
import { asBuffer } from '../bytes.ts';
import { isProblem, Problem } from '../problem.ts';
import { parseJsonInSteps } from '../text/long-json.ts';
import type { CallerRole, Gate } from './callers.ts';
import type { RpcHandler } from './rpc.ts';

interface Codec<T> {
  encode(value: T): Uint8Array;
  /** Problem('Malformed') */
  decode(body: Buffer): T;
}

export interface Method<Q = unknown, A = unknown> {
  readonly name: string;
  readonly request: Codec<Q>;
  readonly response: Codec<A>;
  /** The roles that may call the method. A caller needs one of them. */
  readonly callers: readonly CallerRole[];
  readonly timeoutMs: number;
  /** Set on a method that the previous release lacks, and answers with 'UnknownMethod'. */
  readonly level?: number;
}

type Frozen<T> = T extends Uint8Array ? T : T extends object ? { readonly [K in keyof T]: Frozen<T[K]> } : T;
/** The read-only type that a schema validates. */
export type Checked<S extends v.GenericSchema> = Frozen<v.InferOutput<S>>;
export type RequestOf<M> = M extends { readonly request: Codec<infer Q> } ? Q : never;
export type ResponseOf<M> = M extends { readonly response: Codec<infer A> } ? A : never;

/** Use this instead of a schema for a binary body that both ends encode themselves. */
export const BYTES = v.instance(Buffer) as v.GenericSchema<Buffer>;
/** An empty body. Anything that the other end sends is ignored. */
export const NOTHING = v.pipe(
  v.unknown(),
  v.transform((): void => undefined),
);

interface Declaration<Q, A> extends Pick<Method, 'callers' | 'timeoutMs' | 'level'> {
  readonly request?: Q;
  readonly response?: A;
}

export function defineMethod<Q extends v.GenericSchema = typeof NOTHING, A extends v.GenericSchema = typeof NOTHING>(
  name: string,
  { request, response, ...rest }: Declaration<Q, A>,
): Method<Checked<Q>, Checked<A>> {
  return { ...rest, name, request: codecOf(request), response: codecOf(response) };
}

function codecOf<T>(schema: v.GenericSchema = NOTHING): Codec<T> {
  if (schema === BYTES) return { encode: (bytes) => bytes as Buffer, decode: (body) => body as T };
  if (schema === NOTHING) return { encode: () => encodeBody({}), decode: () => undefined as T };
  return { encode: encodeBody, decode: (body) => decodeBody(schema, body) as T };
}

export function encodeBody(body: unknown): Buffer {
  return Buffer.from(JSON.stringify(body));
}

/** Problem('Malformed') */
export function decodeBody<T>(schema: v.GenericSchema<unknown, T>, body: Uint8Array): T {
  let value: unknown;
  try {
    value = JSON.parse(asBuffer(body).toString('utf8'));
  } catch (error) {
    throw notJson(error);
  }
  return checked(schema, value);
}

/** For a body that may have many megabytes. Its method is then called or handled with BYTES. Problem('Malformed') */
export function* decodeBodyInSteps<T>(schema: v.GenericSchema<unknown, T>, body: Buffer): Steps<T> {
  let value: unknown;
  try {
    value = yield* parseJsonInSteps(body.toString('utf8'));
  } catch (error) {
    throw notJson(error);
  }
  return checked(schema, value);
}

function notJson(cause: unknown): Problem {
  return new Problem('Malformed', 'Cannot read a body: it is not JSON', { cause });
}

function checked<T>(schema: v.GenericSchema<unknown, T>, value: unknown): T {
  const result = v.safeParse(schema, value);
  if (result.success) return result.output;
  const field = v.getDotPath(result.issues[0]) ?? 'the whole body';
  throw new Problem('Malformed', `Cannot read a body: ${field} is invalid`);
}

/** An Rpc, or a wrapper around one. */
export interface Peer {
  ask(method: string, body: Uint8Array, timeoutMs: number): Promise<Buffer>;
}

/** Rejects with the other end's Problem, one of Rpc's, or Problem('AnswerInvalid'). */
export async function call<Q, A>(
  peer: Peer,
  method: Method<Q, A>,
  request: NoInfer<Q>,
  timeoutMs = method.timeoutMs,
): Promise<A> {
  const { name, level } = method;
  let body: Buffer | undefined;
  try {
    body = await send(peer, method, request, timeoutMs);
    return method.response.decode(body);
  } catch (cause) {
    if (isProblem(cause, 'UnknownMethod') && level !== undefined) {
      const state = `the host that was asked runs a version below format level ${level}`;
      throw new Problem('UnknownMethod', `Cannot ask for ${name}: ${state}. Update it; see Get-ClusterVersion.`);
    }
    if (body === undefined || !isProblem(cause)) throw cause;
    const message = `Cannot understand the answer to ${name}. ${cause.message}. The hosts may run different versions.`;
    throw new Problem('AnswerInvalid', message, { cause });
  }
}

/** In `call` itself, the encoded request would keep its part of Node's buffer pool until the response. */
function send<Q>(peer: Peer, method: Method<Q>, request: Q, timeoutMs: number): Promise<Buffer> {
  return peer.ask(method.name, method.request.encode(request), timeoutMs);
}

/** A method with its implementation, which gets the request and the dependencies `P`. */
export interface MethodHandler<P> {
  readonly method: Method;
  carryOut(this: void, request: unknown, parts: P): unknown;
}

export function handler<Q, A, P>(
  method: Method<Q, A>,
  carryOut: (request: Q, parts: P) => NoInfer<A> | Promise<NoInfer<A>>,
): MethodHandler<P> {
  return { method, carryOut };
}

/** Builds an Rpc's handlers. Each one first checks that the caller's role may use the method. */
export function handlersOf<P>(
  handlers: readonly MethodHandler<P>[],
  gate: Gate,
  partsFor: (caller: string) => P,
): Record<string, RpcHandler> {
  const handlerOf = ({ method, carryOut }: MethodHandler<P>): RpcHandler => {
    const begin = (body: Buffer, caller: string): unknown => {
      const refusal = gate({ caller, service: method.name, roles: method.callers });
      if (refusal !== undefined) throw refusal;
      const parts = partsFor(caller);
      return carryOut(method.request.decode(body), parts);
    };
    const encode = (response: unknown): Uint8Array => method.response.encode(response);
    // An async function, or a closure that is made here, would keep the body and its large buffer until the response.
    return (body, caller) => Promise.try(begin, body, caller).then(encode);
  };
  return Object.fromEntries(handlers.map((each) => [each.method.name, handlerOf(each)]));
}
