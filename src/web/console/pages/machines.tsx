/**
 * A card for each machine, with its copies, front ends and vote, and one for each other vote. In a large cluster a card
 * counts what is healthy and names what is not, so that a machine with a problem stands out.
 */
import type { FrontEndReport, KeeperCondition } from '../../../admin/context.ts';
import type { ClusterOverview, CopyOverview, HostOverview } from '../../../admin/monitoring/cluster-overview.ts';
import { size } from '../../parts/sizes.ts';
import { type HeldCopy, healthyCopies, isHealthy, unhealthyCopies } from '../copy-summary.ts';
import { describeCopy, workOf } from '../format.ts';
import { FormLink } from '../parts/advice.tsx';
import { TaskButton } from '../parts/page.tsx';
import { Badge, Fact } from '../parts/status.tsx';
import { startMaintenance, stopMaintenance } from '../tasks/cluster.ts';

/** The most copies on one card, and the most cards that fit beside the other panels. */
const MOST_COPIES_SHOWN = 4;
const MOST_MACHINES_BESIDE = 6;

const otherVotes: Readonly<Record<string, string>> = { share: 'File share', disk: 'Quorum disk', etcd: 'Register' };

export function isLarge(picture: ClusterOverview): boolean {
  const { hosts } = picture;
  return (
    hosts.length > MOST_MACHINES_BESIDE || hosts.some((host) => copiesOn(host, picture).length > MOST_COPIES_SHOWN)
  );
}

function copiesOn(host: HostOverview, { groups }: ClusterOverview): readonly HeldCopy[] {
  return groups.flatMap(({ shownName: group, copies }) =>
    copies.filter((copy) => copy.host === host.name).map((copy) => ({ group, copy })),
  );
}

export function Machines({ picture }: { picture: ClusterOverview }) {
  const isBrief = isLarge(picture);
  return (
    <ul class="machines">
      {picture.hosts.map((host) => (
        <Machine key={host.name} host={host} picture={picture} isBrief={isBrief} />
      ))}
      {picture.votes
        .filter(({ kind }) => Object.hasOwn(otherVotes, kind))
        .map((vote) => (
          <OtherVote key={vote.name} vote={vote} />
        ))}
    </ul>
  );
}

/** etcd is not one vote among others: it holds the whole register, and has its own quorum. */
function OtherVote({
  vote: { name, kind, failure },
}: {
  vote: { name: string; kind: string; failure: string | null };
}) {
  const etcd = failure === null ? <Fact level="good" text="Has quorum" /> : <Fact level="bad" text="Unavailable" />;
  return (
    <li class={failure === null ? '' : 'bad'}>
      <div class="beside">
        <h3>{name}</h3>
        <Badge text={otherVotes[kind] ?? kind} />
      </div>
      {kind === 'etcd' ? etcd : <Vote failure={failure} />}
      {kind === 'etcd' && <p class="quiet">Stores the cluster's decisions. The nodes do not vote.</p>}
      {failure !== null && <p class="reason">{failure}</p>}
    </li>
  );
}

function Vote({ failure }: { failure: string | null }) {
  return failure === null ? <Fact level="good" text="Voting" /> : <Fact level="bad" text="Not voting" />;
}

function Keeper({ keeper: { logs, usedBytes, roomBytes, fault } }: { keeper: KeeperCondition }) {
  const state = logs === 0 ? 'Witness log ready' : `Witness log: ${size(usedBytes)}`;
  return (
    <>
      {fault === undefined ? <Fact level="good" text={state} /> : <Fact level="bad" text="Witness log at risk" />}
      {fault !== undefined && <p class="reason">{fault}</p>}
      {fault === undefined && roomBytes !== null && <p class="quiet">Room for {size(roomBytes)} of log</p>}
    </>
  );
}

function Machine({ host, picture, isBrief }: { host: HostOverview; picture: ClusterOverview; isBrief: boolean }) {
  const { name, isReachable, maintenance, roles } = host;
  const vote = picture.votes.find((each) => each.name === name && (each.kind === 'host' || each.kind === 'process'));
  const held = copiesOn(host, picture);
  const nodes = picture.hosts.filter((each) => each.roles.includes('mailbox'));
  const mayLeave = isReachable && nodes.length > 1 && nodes.includes(host) && maintenance === undefined;
  const start = mayLeave && <TaskButton kind="small" task={startMaintenance(name)} />;
  const hasFault = !isReachable || (isBrief && held.some(({ copy }) => !isHealthy(copy)));
  return (
    <li class={maintenance !== undefined ? 'weak' : hasFault ? 'bad' : ''}>
      <div class="beside">
        <h3>{name}</h3>
        <MachineState host={host} />
      </div>
      {maintenance !== undefined && (
        <Fact level="weak" text={['In maintenance', maintenance.comment].filter(Boolean).join(': ')} />
      )}
      {isBrief ? <CopySummary held={held} /> : <Copies held={held} />}
      {isReachable && roles.includes('mailbox') && held.length === 0 && <NoCopy host={host} picture={picture} />}
      {host.doors.map((report) => (
        <FrontEnd key={report.role} report={report} />
      ))}
      {host.floatingAddresses && <p class="quiet">Holds {host.floatingAddresses.join(', ')}</p>}
      {vote !== undefined && <Vote failure={vote.failure} />}
      {host.keeper !== undefined && <Keeper keeper={host.keeper} />}
      {host.freeBytes !== null && <p class="quiet">{size(host.freeBytes)} free</p>}
      {isBrief && held.length > 0 ? (
        <details>
          <summary>All copies</summary>
          <Copies held={held} />
          {start}
        </details>
      ) : (
        start
      )}
      {maintenance !== undefined && <TaskButton kind="small" task={stopMaintenance(name)} />}
    </li>
  );
}

function MachineState({ host: { isReachable, maintenance } }: { host: HostOverview }) {
  if (isReachable) return <Badge level="good" text="Up" />;
  return <Badge level={maintenance === undefined ? 'bad' : 'weak'} text="Down" />;
}

function Copies({ held }: { held: readonly HeldCopy[] }) {
  return (
    <>
      {held.map(({ group, copy }) => (
        <Copy key={`${group} ${copy.name}`} group={group} copy={copy} />
      ))}
    </>
  );
}

function CopySummary({ held }: { held: readonly HeldCopy[] }) {
  const well = healthyCopies(held);
  return (
    <>
      {well !== undefined && <Fact level="good" text={well} />}
      {unhealthyCopies(held).map((text) => (
        <Fact key={text} level="bad" text={text} />
      ))}
    </>
  );
}

/** A machine that has just joined. */
function NoCopy({ host, picture: { groups } }: { host: HostOverview; picture: ClusterOverview }) {
  const [group, ...others] = groups;
  const isOnly = group !== undefined && others.length === 0;
  const typed = { ...(isOnly && { Identity: group.identity }), StandbyMachine: host.name };
  return (
    <>
      <p class="quiet">No copy of the mail yet</p>
      <FormLink command="Enable-StorageGroupCopy" typed={typed}>
        Add copy
      </FormLink>
      {!isOnly && (
        <FormLink command="Optimize-Cluster" typed={{}}>
          Balance the cluster
        </FormLink>
      )}
    </>
  );
}

function FrontEnd({ report: { role, faults, lost, traffic } }: { report: FrontEndReport }) {
  const protocol = role === 'hub' ? 'SMTP' : 'IMAP';
  if (faults.length > 0 || lost === null) return <Fact level="bad" text={`${protocol} is down`} />;
  // Not the front end's fault while no copy is active; the headline says that.
  if (lost.length > 0) return <Fact level="weak" text={`${protocol} cannot reach an active copy`} />;
  const sessions = traffic?.sessions ?? 0;
  return <Fact level="good" text={`${protocol}${sessions > 0 ? `, ${sessions} connected` : ''}`} />;
}

function Copy({ group, copy }: { group: string; copy: CopyOverview }) {
  const { name, host, status, seedPercent, reason } = copy;
  return (
    <div class={status === 'Active' ? 'copy serves' : 'copy'}>
      <strong>{group}</strong>
      {name !== host && <p class="quiet">{name}</p>}
      <Fact level={isHealthy(copy) ? 'good' : 'bad'} text={describeCopy(copy)} />
      {seedPercent !== null && <progress max={100} value={seedPercent} aria-label={`Seeding the copy on ${name}`} />}
      {workOf(copy).map(({ text, share }) => (
        <div key={text}>
          <p class="quiet">{text}</p>
          <progress value={share} aria-label={text} />
        </div>
      ))}
      {reason !== null && reason !== '' && <p class="reason">{reason}</p>}
    </div>
  );
}
