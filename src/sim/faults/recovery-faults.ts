/**
 * Disaster recovery by administrators, while other faults continue: a backup replaces a lost disk (N20), and
 * Restore-StorageGroupCopy activates a copy that cannot take over automatically (N21). The plan has its own random
 * seed, so it does not change the runs without these faults.
 */
import { resumeCopy, setMountPolicy, suspendCopy } from '../../cluster/register/configuration/configuration-changes.ts';
import type { AutoDatabaseMountDial, RegisterDocument } from '../../cluster/register/register-document.ts';
import type { CopyBackup } from '../host/copy-backup.ts';
import type { SimulatedHost } from '../host/simulated-host.ts';
import { SERVER, type SimulatedCluster, STORAGE_GROUP } from '../simulated-cluster.ts';
import { anyHost, bothWays, cut, type Fault, isSparable, nothing } from './fault.ts';

/** A backup of the host's copy as it is now; undefined while that has no log. */
export function backupOf({ view, home }: SimulatedHost): CopyBackup | undefined {
  const { endLsn = 0 } = view ?? {};
  return endLsn === 0 ? undefined : home.takeBackup(endLsn);
}

/** Destroys the disk with the host's copy, and restores the backup in its place. */
export function restoreCopy({ story }: SimulatedCluster, host: SimulatedHost, backup: CopyBackup): void {
  host.loseCopyDisk();
  host.home.putBack(backup);
  story.tell(host.name, `its copy comes from a backup that ends at ${backup.lsn}`);
}

const INSIST_MS = 150;

export const recoveryFaults = {
  /** The backups are taken when the fault starts, and a disk is lost when it ends. */
  'copy restored': (cluster, random) => {
    const backups = new Map(cluster.hosts.map((host) => [host, backupOf(host)]));
    return () => {
      const host = anyHost(cluster, random);
      const backup = backups.get(host);
      if (backup === undefined || !isSparable(cluster, host)) return;
      restoreCopy(cluster, host, backup);
      host.start();
    };
  },
  /**
   * The active node is gone until the fault ends, and the other copy waits for an administrator. In async mode it lacks
   * more than the dial allows. In the other modes it is suspended, and has all acknowledged records.
   */
  'activated by force': (cluster, random) => {
    const host = cluster.serving;
    const heir = cluster.hosts.find((other) => other !== host);
    if (host === undefined || heir === undefined) return nothing;
    const { administrator, time, timing, mode } = cluster;
    const waits = mode === 'async' ? waitsForDial : waitsSuspended;
    let isOver = false;
    let heal = nothing;
    const lose = (): void => {
      if (isOver) return;
      // An administrator would check first, and would not force a copy that is absent or empty.
      if ((heir.liveView?.endLsn ?? 0) === 0) return heal();
      if (host === cluster.serving) host.losePower();
      heal();
      if (random.below(2) === 0) time.after(timing.graceMs * 2, () => !isOver && heir.killCopy('before it is to lead'));
      time.after(timing.graceMs * 2 + 1, () => insist(cluster, heir, () => isOver));
    };
    administrator.change(`lets ${heir.name} wait`, waits.begin(heir), () => {
      if (isOver) return;
      if (mode === 'async') heal = cut(cluster, bothWays(host.name, [heir.name]));
      time.after(timing.graceMs * random.below(3), lose);
    });
    return () => {
      isOver = true;
      heal();
      host.start();
      administrator.change(`lets ${heir.name} go on`, waits.end(heir));
    };
  },
} as const satisfies Record<string, Fault>;

type Change = (host: SimulatedHost) => (document: RegisterDocument) => RegisterDocument | undefined;

interface Wait {
  readonly begin: Change;
  readonly end: Change;
}

function allows(autoDatabaseMountDial: AutoDatabaseMountDial): Change {
  return () => (document) => setMountPolicy(document, SERVER, { autoDatabaseMountDial });
}

const waitsForDial: Wait = { begin: allows('Lossless'), end: allows('BestAvailability') };

const waitsSuspended: Wait = {
  begin:
    ({ name }) =>
    (document) =>
      suspendCopy(document, STORAGE_GROUP, name, 'it waits for a word'),
  end:
    ({ name }) =>
    (document) =>
      resumeCopy(document, STORAGE_GROUP, name),
};

/** Repeats the forced activation until a copy serves. It accepts no loss in a mode that allows none. */
function insist(cluster: SimulatedCluster, heir: SimulatedHost, isOver: () => boolean): void {
  const { group, mode } = cluster;
  // A copy that was rolled back is still in the in-sync set, but the hint shows the administrator what it lacks.
  const isBehind = (heir.liveView?.durableLsn ?? Number.POSITIVE_INFINITY) < (group?.hint.lsn ?? 0);
  const isReverted = heir.liveView?.restored === true || (cluster.revertedCopies.has(heir.name) && isBehind);
  const holdsAll = group?.inSync.includes(heir.name) === true && !isReverted;
  const isAllowed = mode === 'async' || holdsAll;
  if (isOver() || cluster.serving !== undefined || !isAllowed) return;
  const again = (): void => void cluster.time.after(INSIST_MS, () => insist(cluster, heir, isOver));
  const isEmpty = heir.liveView?.endLsn === 0;
  if (heir.service === undefined || heir.isPaused || isEmpty) return again();
  cluster.administrator.activate(heir).then(
    (response) => {
      cluster.story.tell('admin', `activates ${heir.name} by force: ${JSON.stringify(response)}`);
      again();
    },
    (error: unknown) => cluster.unhandled(error),
  );
}
