/** Every checker, one for each invariant. */
import type { Checker, SimulatedCluster } from '../simulated-cluster.ts';
import { AcknowledgedIsThere } from './acknowledged-mail.ts';
import { ArchiveWatch } from './archive/archive-checker.ts';
import { PeopleAreServed } from './client-availability.ts';
import { SameHistory } from './convergence.ts';
import { DeletedItemsStay } from './deleted-item-retention.ts';
import { FormatsAreRead } from './format-compatibility.ts';
import { HintFollows } from './hint-freshness.ts';
import { CommittedInSet } from './in-sync-commit.ts';
import { InSyncHoldsAll } from './in-sync-completeness.ts';
import { LeaseCounts } from './lease-validity.ts';
import { LossesAreRecorded } from './loss-reporting.ts';
import { ReserveWaits } from './manual-activation.ts';
import { VotesKeepPromises } from './monotonic-ballots.ts';
import { EpochsGrow } from './monotonic-epochs.ts';
import { QuarantineKeeps } from './quarantine-completeness.ts';
import { QuarantineReturns } from './quarantine-redelivery.ts';
import { ShownStays } from './read-stability.ts';
import { LogIsReadable } from './readable-log.ts';
import { RegisterHistory } from './register-history.ts';
import { PassiveStaysBehind } from './replay-after-commit.ts';
import { ToldIsDurable } from './reported-durability.ts';
import { ReplacementsAreSafe } from './safe-replacement.ts';
import { OneActive } from './single-active-copy.ts';
import { AddressesAreSpread } from './spread-addresses.ts';
import { StandbyIsLate } from './standby-lag.ts';
import { TakeoversWait } from './takeover-grace-period.ts';
import { OnTwoMachines } from './two-machine-durability.ts';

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
    ...(cluster.keeper === undefined ? [] : [new LogIsReadable(cluster, cluster.keeper)]),
    ...(cluster.replacesNodes ? [new ReplacementsAreSafe(cluster)] : []),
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
    ...(cluster.frontEnds?.isSpread === true ? [new AddressesAreSpread(cluster, cluster.frontEnds)] : []),
    // This one comes last: its final check waits for the archive, and the others need an idle cluster.
    ...(cluster.archive === undefined ? [] : [ArchiveWatch.of(cluster)]),
  ];
}
