/** One question of a host's service to the copy that the register names as active, on a connection of its own. */
import type { Clock } from '../../base/clock.ts';
import { Problem, temporaryProblem } from '../../base/problem.ts';
import { call, type Method } from '../../base/wire/method.ts';
import type { Network } from '../../base/wire/network.ts';
import { Rpc } from '../../base/wire/rpc.ts';
import { member, type RegisterDocument } from '../../cluster/register/register-document.ts';
import { copyEndpoint, encodeHello, MAIL_SERVICE } from '../../copy-api/copy-protocol.ts';
import { REPORT_TIMEOUT_MS } from './cluster-reports.ts';

interface CopyRequest<Q, A> {
  readonly storageGroup: string;
  readonly method: Method<Q, A>;
  readonly question: Q;
  /** It is waited for so long, also where the method has a shorter timeout. */
  readonly leastMs?: number;
}

/** Problem('NotActive' | 'Unreachable' | 'TimedOut'), and the copy's. */
export async function askActiveCopy<Q, A>(
  { network, clock }: { readonly network: Network; readonly clock: Clock },
  document: RegisterDocument,
  { storageGroup, method, question, leastMs = 0 }: CopyRequest<Q, A>,
): Promise<A> {
  const { active = null, mounted = true } = member(document.storageGroups, storageGroup) ?? {};
  if (!mounted) throw new Problem('NotActive', `Cannot ask ${storageGroup}: it is dismounted. See Mount-Database.`);
  if (active === null)
    throw temporaryProblem('NotActive', `Cannot ask ${storageGroup}: no copy of it is active. Try again in a moment.`);
  const channel = await network.connect(copyEndpoint(active, storageGroup), REPORT_TIMEOUT_MS);
  const rpc = new Rpc(channel, { clock, peer: `the copy of ${storageGroup} on ${active}` });
  channel.send(encodeHello({ service: MAIL_SERVICE }));
  try {
    return await call(rpc, method, question, Math.max(method.timeoutMs, leastMs));
  } finally {
    channel.close('done');
  }
}
