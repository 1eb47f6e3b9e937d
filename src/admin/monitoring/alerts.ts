/**
 * Decides which alerts to send: one for each lasting problem, and one when it ends. Pure: overviews in, alerts out.
 * Every host with a destination keeps this state, but only the first reachable one sends. If it fails, the next
 * continues without repeating alerts. Hosts that cannot reach each other both send, since twice is better than never.
 */
import type { ClusterOverview, HealthIssue, HostOverview } from './cluster-overview.ts';

export const alertLimits = {
  /** Shorter problems, such as a failover or a restart, raise no alert. */
  lastsMs: 60_000,
  /** A problem counts as over after it has been gone this long, so that an intermittent one raises a single alert. */
  overMs: 60_000,
  intervalMs: 10_000,
  /** Between overviews while nothing changes, if all alerts go to mailboxes of the cluster. */
  inboxIntervalMs: 30_000,
  /** The newest so many alerts are kept while their mailbox cannot take them. */
  maxWaiting: 100,
};

/** The part of the cluster's overview from which alerts are made. */
export interface AlertOverview extends Pick<ClusterOverview, 'atMs' | 'seenBy' | 'headline' | 'troubles'> {
  readonly servers: readonly { readonly name: string }[];
  readonly hosts: readonly Pick<HostOverview, 'name' | 'isReachable' | 'sendsAlerts' | 'hasAlertFile'>[];
}

export interface Alert {
  readonly kind: 'began' | 'ended';
  readonly trouble: HealthIssue;
  /** Milliseconds since 1970. */
  readonly sinceMs: number;
}

export interface KnownIssue {
  readonly trouble: HealthIssue;
  readonly sinceMs: number;
  /** On the monotonic clock. */
  readonly firstMs: number;
  readonly lastMs: number;
  readonly isTold: boolean;
}

export interface AlertDecision {
  readonly known: readonly KnownIssue[];
  readonly alerts: readonly Alert[];
}

/** `nowMs` is on the monotonic clock. */
export function decideAlerts(known: readonly KnownIssue[], picture: AlertOverview, nowMs: number): AlertDecision {
  const present = worthTelling(picture);
  const stillKnown = known.map((each) => {
    const trouble = present.find(({ title }) => title === each.trouble.title);
    return trouble === undefined ? each : { ...each, trouble, lastMs: nowMs };
  });
  const isNew = ({ title }: HealthIssue): boolean => !known.some((each) => each.trouble.title === title);
  const all = [
    ...stillKnown,
    ...present
      .filter(isNew)
      .map((trouble) => ({ trouble, sinceMs: picture.atMs, firstMs: nowMs, lastMs: nowMs, isTold: false })),
  ];
  const isDue = ({ isTold, firstMs, lastMs }: KnownIssue): boolean =>
    !isTold && lastMs === nowMs && nowMs - firstMs >= alertLimits.lastsMs;
  const isOver = ({ lastMs }: KnownIssue): boolean => nowMs - lastMs >= alertLimits.overMs;
  return {
    known: all.filter((each) => !isOver(each)).map((each) => (isDue(each) ? { ...each, isTold: true } : each)),
    alerts: [
      ...all.filter(isDue).map(({ trouble, sinceMs }) => ({ kind: 'began', trouble, sinceMs }) as const),
      ...all
        .filter((each) => isOver(each) && each.isTold)
        .map(({ trouble, sinceMs }) => ({ kind: 'ended', trouble, sinceMs }) as const),
    ],
  };
}

/** An outage for users is reported in addition to its cause. */
function worthTelling({ headline, troubles }: AlertOverview): readonly HealthIssue[] {
  if (headline.level !== 'bad') return troubles;
  const page = 'docs/failures/README.md';
  return [{ title: 'Users cannot reach their mail', next: headline.text, page, details: [], places: [] }, ...troubles];
}

export function isSender(host: string, { hosts }: Pick<AlertOverview, 'hosts'>): boolean {
  return hosts.find(({ isReachable, sendsAlerts }) => isReachable && sendsAlerts)?.name === host;
}

export interface AlertText {
  /** One line. */
  readonly subject: string;
  readonly text: string;
}

export interface RaisedAlert extends AlertText {
  /** Milliseconds since 1970. */
  readonly atMs: number;
  /** Identifies a text that another host may send again, such as the monthly report. A mailbox then takes it once. */
  readonly key?: string;
}

export function alertText({ kind, trouble, sinceMs }: Alert, { headline, servers, seenBy }: AlertOverview): AlertText {
  const { title, next, page, details } = trouble;
  const name = ['Holdfast', ...servers.map((server) => server.name)].join(' ');
  const since = new Date(sinceMs)
    .toISOString()
    .replace('T', ' ')
    .replace(/\.\d+Z$/, 'Z');
  if (kind === 'ended')
    return {
      subject: `${name}: over: ${title}`,
      text: `This is resolved. It began ${since}.\n\nNow: ${headline.text}\n`,
    };
  const reasons = details.length === 0 ? '' : `\n${details.map((detail) => `- ${detail}\n`).join('')}`;
  return {
    subject: `${name}: ${title}`,
    text: `${title}, since ${since}.\n\n${next}\nMore: ${page}\n\n${headline.text}\n${reasons}\nSeen by ${seenBy}.\n`,
  };
}
