/** What administrators' commands do with the votes: on the host that carries them out, and on the others. */
import { etcdMethods } from '../../admin/cluster/etcd-methods.ts';
import type { AdminContext } from '../../admin/context.ts';
import type { Clock } from '../../base/clock.ts';
import { handler } from '../../base/wire/method.ts';
import { checkEtcd } from '../../integrations/etcd/check-etcd.ts';
import { etcdWarnings } from './etcd-warnings.ts';
import type { HostRegister } from './host-register.ts';
import { reportVotes } from './vote-reports.ts';

const PEEK_TIMEOUT_MS = 2_000;

export type VoteOrderOptions = Pick<HostRegister, 'register' | 'keptRegister' | 'local'> & { readonly clock: Clock };

export function voteOrders({
  register,
  clock,
}: VoteOrderOptions): Pick<AdminContext, 'acceptorReports' | 'admitAcceptor' | 'changeAcceptors' | 'restoreEtcd'> {
  return {
    acceptorReports: () => reportVotes(register, clock),
    admitAcceptor: (name) => register.admit(name),
    changeAcceptors: (places) => register.changePlaces(places),
    restoreEtcd: (kept) => register.restoreEtcd(kept),
  };
}

export function etcdHandlers({ register, keptRegister }: VoteOrderOptions) {
  return [
    handler(etcdMethods.check, (settings) => checkEtcd(settings)),
    handler(etcdMethods.warnings, (settings) => etcdWarnings(settings)),
    handler(etcdMethods.keptRegister, async () => {
      const isInUse = (await register.peek({ timeoutMs: PEEK_TIMEOUT_MS })) !== undefined;
      return { document: keptRegister.document ?? null, isInUse };
    }),
  ];
}
