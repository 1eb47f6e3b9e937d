/**
 * A message's origin. Only the hub that accepts it knows that, so it travels in the trace (delivery-trace.ts), beside
 * the verdicts on the message, through queues, outboxes and storage groups. departure.ts decides from it what leaves.
 *
 *   login      a local user wrote it, and may use every author that it names
 *   redirect   a local user resends another author's message (Resent-From, RFC 5322 3.6.6)
 *   neighbour  a machine that an administrator lets write in our name
 *   outside    any other client, even through one of our own servers
 *   ourselves  a report: no client sent it, so it has no Received field
 */

export const origins = ['login', 'redirect', 'neighbour', 'outside', 'ourselves'] as const;
export type Origin = (typeof origins)[number];

/** As transport/reception/trace.ts writes it. A client cannot forge it, because its HELO name has no space. */
const LOGIN = /^(from \S* \(\[[^\]]*\]), logged in as ([^()\n]*)(?=\))/;

/** For a trace without an origin, such as one that an early release has stored, the Received field decides. */
export function originOf({
  origin,
  received,
}: {
  readonly origin?: Origin | undefined;
  readonly received: string;
}): Origin {
  if (origin !== undefined) return origin;
  if (received === '') return 'ourselves';
  return LOGIN.test(received) ? 'login' : 'outside';
}

/** Whether the author is an outsider, whose signature we cannot replace if we break it. */
export function hasOutsideAuthor(trace: Parameters<typeof originOf>[0]): boolean {
  return ['outside', 'redirect'].includes(originOf(trace));
}

/** The address that logged in, with '?' for its brackets. `received` may be a whole trace. */
export function loginIn(received: string): string | undefined {
  return LOGIN.exec(received)?.[2];
}

/** Removes the login from a Received value, for recipients in other domains. */
export function withoutLogin(received: string): string {
  return received.replace(LOGIN, '$1');
}

/** The IP address in the value of our Received field; '' if the client has logged in. */
export function anonymousClientOf(received: string): string {
  return /^from \S* \(\[(?:IPv6:)?([^\]]*)\]\)/.exec(received)?.[1] ?? '';
}
