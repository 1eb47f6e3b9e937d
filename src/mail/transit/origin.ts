/**
 * Who brought a message. Only the hub that takes it knows that, so it travels in the trace (delivery-trace.ts), beside
 * the verdicts on the message, through queues, outboxes and storage groups. departure.ts decides from it what leaves.
 *
 *   login      somebody of ours wrote it, and every author that it names is his
 *   redirect   somebody of ours sends on what another has written (Resent-From, RFC 5322 3.6.6)
 *   neighbour  a machine that an administrator lets write in our name
 *   outside    everybody else, also by way of a server of our own
 *   ourselves  a report: no client brought it, so it has no Received field
 */

export const origins = ['login', 'redirect', 'neighbour', 'outside', 'ourselves'] as const;
export type Origin = (typeof origins)[number];

/**
 * As transport/reception/trace.ts writes it. What a client calls itself has no blank, so he cannot say this himself.
 */
const LOGIN = /^(from \S* \(\[[^\]]*\]), logged in as [^()]*(?=\))/;

/** Up to format level 6 only the Received field tells. */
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

/** The value of a Received field, for people of other domains. */
export function withoutLogin(received: string): string {
  return received.replace(LOGIN, '$1');
}
