/** Every checker, one for each invariant. */
import type { Checker, SimulatedCluster } from '../simulated-cluster.ts';
import { AcknowledgedIsThere } from './acknowledged-is-there.ts';
import { ArchiveWatch } from './archive/archive-watch.ts';
import { CommittedInSet } from './committed-in-set.ts';
import { DeletedItemsStay } from './deleted-items-stay.ts';
import { EpochsGrow } from './epochs-grow.ts';
import { FormatsAreRead } from './formats-are-read.ts';
import { HintFollows } from './hint-follows.ts';
import { InSyncHoldsAll } from './in-sync-holds-all.ts';
import { LeaseCounts } from './lease-counts.ts';
import { LossesAreRecorded } from './losses-are-recorded.ts';
import { OnTwoMachines } from './on-two-machines.ts';
import { OneActive } from './one-active.ts';
import { PassiveStaysBehind } from './passive-stays-behind.ts';
import { PeopleAreServed } from './people-are-served.ts';
import { QuarantineKeeps } from './quarantine-keeps.ts';
import { QuarantineReturns } from './quarantine-returns.ts';
import { RegisterHistory } from './register-history.ts';
import { ReserveWaits } from './reserve-waits.ts';
import { SameHistory } from './same-history.ts';
import { ShownStays } from './shown-stays.ts';
import { StandbyIsLate } from './standby-is-late.ts';
import { TakeoversWait } from './takeovers-wait.ts';
import { ToldIsDurable } from './told-is-durable.ts';
import { VotesKeepPromises } from './votes-keep-promises.ts';

export function allCheckers(cluster: SimulatedCluster): readonly Checker[] {
  return [
    new RegisterHistory(cluster.etcd !== undefined),
    new VotesKeepPromises(),
    new OneActive(),
    new LeaseCounts(cluster),
    new TakeoversWait(cluster),
    new EpochsGrow(cluster),
    new CommittedInSet(cluster),
    new InSyncHoldsAll(cluster),
    ...(cluster.keeper === undefined ? [] : [new OnTwoMachines(cluster, cluster.keeper)]),
    new ToldIsDurable(cluster),
    new PassiveStaysBehind(cluster),
    new QuarantineKeeps(cluster),
    new QuarantineReturns(cluster),
    new LossesAreRecorded(cluster),
    new AcknowledgedIsThere(cluster),
    new ShownStays(cluster),
    new DeletedItemsStay(cluster),
    new SameHistory(cluster),
    new HintFollows(cluster),
    new FormatsAreRead(cluster),
    new ReserveWaits(cluster),
    new StandbyIsLate(cluster),
    new PeopleAreServed(cluster),
    // The last one: at the end it waits for the archive, and the others want everything at rest.
    ...(cluster.archive === undefined ? [] : [ArchiveWatch.of(cluster)]),
  ];
}
