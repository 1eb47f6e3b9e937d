/** What administrators' commands do with the votes: on the host that carries them out, and on the others. */
import { etcdMethods } from '../../admin/cluster/etcd-methods.ts';
import type { AdminContext } from '../../admin/context.ts';
import type { Clock } from '../../base/clock.ts';
import { answering } from '../../base/wire/method.ts';
import type { EtcdSettings } from '../../cluster/etcd/etcd.ts';
import { EtcdGateway } from '../../host/peers/etcd/etcd-gateway.ts';
import type { HostRegister } from './host-register.ts';
import { reportVotes } from './vote-reports.ts';

/** The first request logs in, which takes etcd a while. */
const CHECK_TIMEOUT_MS = 10_000;
const PEEK_TIMEOUT_MS = 2_000;

export type VoteOrderOptions = Pick<HostRegister, 'register' | 'keptRegister'> & { readonly clock: Clock };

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

export function etcdAnswers({ register, keptRegister }: VoteOrderOptions) {
  return [
    answering(etcdMethods.check, checkEtcd),
    answering(etcdMethods.keptRegister, async () => {
      const isInUse = (await register.peek({ timeoutMs: PEEK_TIMEOUT_MS })) !== undefined;
      return { document: keptRegister.document ?? null, isInUse };
    }),
  ];
}

/**
 * etcd checks the right to write before it compares. So nothing is written, to a prefix that may be somebody else's.
 */
async function checkEtcd(settings: EtcdSettings): Promise<void> {
  const etcd = new EtcdGateway(settings);
  try {
    await etcd.transact(
      { expected: [['check', 'never']], writes: [['check', '']], reads: [], otherwise: [] },
      CHECK_TIMEOUT_MS,
    );
  } finally {
    etcd.close();
  }
}
