/**
 * The first page: is the mail there? If not, why, and what to do? Then hosts, copies, front ends, votes and networks.
 */
import type { ComponentChildren } from 'preact';
import type { FrontEndReport } from '../../admin/context.ts';
import type { ClusterPicture, CopyPicture, HostPicture, Place, Trouble } from '../../admin/watching/cluster-picture.ts';
import { Advice, formAddress, type Typed } from './form-links.tsx';
import type { Happening } from './happenings.ts';
import { copyStory, size, time, workOf } from './words.ts';

export const marks = { good: '✓', weak: '!', bad: '✕' } as const;

export interface OverviewProps {
  readonly picture: ClusterPicture;
  readonly happenings: readonly Happening[];
  /** Below the machines. */
  readonly children?: ComponentChildren;
}

export function Overview({ picture, happenings, children }: OverviewProps) {
  const { headline, troubles, hosts, registerFault } = picture;
  return (
    <>
      <p class={`headline ${headline.level}`} role="status">
        <span class="mark" aria-hidden="true">
          {marks[headline.level]}
        </span>
        <span>{headline.text}</span>
      </p>
      {registerFault !== null && <p class="reason">{registerFault}</p>}
      {picture.groups.map(
        ({ shownName: name, identity, blocked }) =>
          blocked !== null && (
            <div class="reason" key={name}>
              <Advice text={`${name}: ${blocked}`} forms={[{ Identity: identity }]} />
            </div>
          ),
      )}
      {troubles.length > 0 && <Troubles troubles={troubles} />}
      <h2>Machines</h2>
      <ul class="machines">
        {hosts.map((host) => (
          <Machine key={host.name} host={host} picture={picture} />
        ))}
        {picture.votes
          .filter(({ kind }) => kind === 'share' || kind === 'disk')
          .map(({ name, kind, failure }) => (
            <li key={name} class={failure === null ? '' : 'bad'}>
              <h3>{name}</h3>
              <p class="state">{kind === 'share' ? 'File share' : 'Quorum disk'}</p>
              <Fact
                isGood={failure === null}
                text={failure === null ? 'its vote counts' : `its vote is lost: ${failure}`}
              />
            </li>
          ))}
      </ul>
      {children}
      <Networks picture={picture} />
      <h2>What has happened</h2>
      <Happenings happenings={happenings} />
    </>
  );
}

function Troubles({ troubles }: { troubles: readonly Trouble[] }) {
  return (
    <section aria-label="What needs you">
      <h2>What needs you</h2>
      <ul class="troubles">
        {troubles.map(({ title, next, page, details, places }) => (
          <li key={title}>
            <h3>{title}</h3>
            <Advice text={next} forms={places.map(typedFor)} />
            <details>
              <summary>Details</summary>
              <ul>
                {details.map((detail) => (
                  <li class="detail" key={detail}>
                    {detail}
                  </li>
                ))}
              </ul>
              <p>
                More in <code>{page}</code>
              </p>
            </details>
          </li>
        ))}
      </ul>
    </section>
  );
}

/** Commands differ in how they call the host. */
function typedFor({ server, storageGroup }: Place): Typed {
  return { ...(storageGroup !== null && { Identity: storageGroup }), StandbyMachine: server, Server: server };
}

function Machine({ host, picture }: { host: HostPicture; picture: ClusterPicture }) {
  const vote = picture.votes.find(({ name, kind }) => name === host.name && (kind === 'host' || kind === 'process'));
  const frontEnds = host.doors.map(frontEndFact);
  const hasCopy = picture.groups.some(({ copies }) => copies.some((copy) => copy.host === host.name));
  return (
    <li class={host.isReachable ? '' : 'bad'}>
      <h3>{host.name}</h3>
      <p class="state">{host.isReachable ? 'Up' : 'Does not answer'}</p>
      {picture.groups.map((group) => {
        const active = group.copies.find(({ status }) => status === 'Active')?.name;
        return group.copies
          .filter((copy) => copy.host === host.name)
          .map((copy) => (
            <Copy key={`${group.name} ${copy.name}`} group={group.shownName} copy={copy} active={active} />
          ));
      })}
      {host.isReachable && host.roles.includes('mailbox') && !hasCopy && <NoCopy host={host} picture={picture} />}
      {frontEnds.map(({ role, level, text }) => (
        <Fact key={role} level={level} text={text} />
      ))}
      {vote !== undefined && (
        <Fact isGood={vote.failure === null} text={vote.failure === null ? 'its vote counts' : 'its vote is lost'} />
      )}
      {host.freeBytes !== null && <p class="room">{size(host.freeBytes)} free</p>}
    </li>
  );
}

/** As a machine is that has just joined. */
function NoCopy({ host, picture: { groups } }: { host: HostPicture; picture: ClusterPicture }) {
  const [group, ...others] = groups;
  const isOnly = group !== undefined && others.length === 0;
  const typed = { ...(isOnly && { Identity: group.identity }), StandbyMachine: host.name };
  return (
    <>
      <p class="quiet">has no copy of the mail yet</p>
      <a class="button" href={formAddress('Enable-StorageGroupCopy', typed)}>
        Give it a copy
      </a>
    </>
  );
}

function frontEndFact({ role, faults, lost, traffic }: FrontEndReport) {
  const whom = role === 'hub' ? 'mail comes in' : 'people read';
  if (faults.length > 0 || lost === null)
    return { role, level: 'bad', text: `the front end by which ${whom} is closed` } as const;
  // Nobody's fault while no copy serves; the first sentence of the page says that.
  if (lost.length > 0)
    return { role, level: 'weak', text: `the front end by which ${whom} finds no copy that serves` } as const;
  const sessions = traffic?.sessions ?? 0;
  return { role, level: 'good', text: `${whom} here${sessions > 0 ? `, ${sessions} connected` : ''}` } as const;
}

function Copy({ group, copy, active }: { group: string; copy: CopyPicture; active: string | undefined }) {
  const { name, host, status, seedPercent, reason } = copy;
  return (
    <div class={status === 'Active' ? 'copy serves' : 'copy'}>
      <strong>{group}</strong>
      {name !== host && <p class="quiet">{name}</p>}
      <Fact isGood={status === 'Active' || status === 'Healthy'} text={copyStory(copy, active)} />
      {seedPercent !== null && (
        <progress max={100} value={seedPercent} aria-label={`The copy on ${name} is reseeded`} />
      )}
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

function Fact({ isGood, level = isGood ? 'good' : 'bad', text }: FactProps) {
  return (
    <p class={`fact ${level}`}>
      <span class="mark" aria-hidden="true">
        {marks[level]}
      </span>
      {text}
    </p>
  );
}

interface FactProps {
  readonly isGood?: boolean;
  readonly level?: keyof typeof marks;
  readonly text: string;
}

function Networks({ picture }: { picture: ClusterPicture }) {
  return (
    <>
      <h2>Networks</h2>
      <ul class="networks">
        {picture.networks.map(({ name, state, faults }) => (
          <li key={name}>
            <strong>{name}</strong>
            {state === 'Unknown' ? (
              <p class="quiet">no two of its hosts are up</p>
            ) : (
              <Fact isGood={state === 'Up'} text={[state, ...faults].join(': ')} />
            )}
          </li>
        ))}
      </ul>
    </>
  );
}

function Happenings({ happenings }: { happenings: readonly Happening[] }) {
  if (happenings.length === 0) return <p class="quiet">Nothing, since this page was opened.</p>;
  return (
    <ol class="happenings">
      {happenings.map(({ atMs, level, text }) => (
        <li key={`${atMs} ${text}`}>
          <time dateTime={new Date(atMs).toISOString()}>{time(atMs)}</time>
          <Fact level={level} text={text} />
        </li>
      ))}
    </ol>
  );
}
