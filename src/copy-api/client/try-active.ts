/** Sends a request to the active copy, for callers that can continue without a response. */
import { isProblem } from '../../base/problem.ts';
import { call, type Method } from '../../base/wire/method.ts';
import type { ActiveCopySource } from './active-copy.ts';

interface TryOptions {
  /** How long to wait for a copy to become active. If absent, only a copy that is already active is asked. */
  readonly waitMs?: number;
}

/** Returns undefined if no copy responds now, or the copy refuses the request. */
export async function tryActive<Q, A>(
  finder: Pick<ActiveCopySource, 'active' | 'whenActive'> | undefined,
  method: Method<Q, A>,
  request: NoInfer<Q>,
  { waitMs = 0 }: TryOptions = {},
): Promise<A | undefined> {
  const copy = waitMs === 0 ? finder?.active() : await finder?.whenActive(waitMs);
  try {
    return copy && (await call(copy.rpc, method, request));
  } catch (error) {
    if (!isProblem(error)) throw error;
    return undefined;
  }
}
