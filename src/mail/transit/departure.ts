/**
 * The one decision on what leaves for another server: whether it does, whether we sign, its envelope sender, its
 * fields, and whether a report may follow. Submissions, forwardings, groups and reports all pass here, and the answer
 * follows from the origin and the verdicts in the trace: never from the From field, which can be forged.
 */
import { parseAddress } from '../address.ts';
import type { DeliveryTrace } from './delivery-trace.ts';
import { originOf, withoutLogin } from './origin.ts';
import { addressIn } from './recipient-reference.ts';
import { saysSpam } from './spam-status.ts';
import type { TraceField } from './trace-header.ts';

/** What only a hub knows. Without it, the decision is the one that holds for all recipients. */
export interface Destination {
  readonly address: string;
  /** In an accepted domain: another server of ours has the mailbox. */
  readonly isOurs: boolean;
  readonly isSenderOurs: boolean;
  /** From names a domain for which SPF of ours would count (RFC 7489 3.1.2). */
  readonly isAuthorOurs: boolean;
}

export interface Departure {
  /** False: it stays here, and nobody is told. */
  readonly leaves: boolean;
  /** Our keys sign it. */
  readonly isSigned: boolean;
  /** What it lacks may be added, and its form mended. All other mail leaves as it came. */
  readonly isWrittenHere: boolean;
  /** `rewritten`: an address of ours that leads back to the sender (return-address.ts) · `none`: the null sender. */
  readonly sender: 'kept' | 'rewritten' | 'none';
  /** Before the message, for all recipients. */
  readonly sharedFields: readonly TraceField[];
  /** Before those, for this destination alone. */
  readonly ownFields: readonly TraceField[];
  /** Its sender is told of a delay or a failure. */
  readonly isReported: boolean;
}

/** The first finding, where no stranger's word can stand (authentication-results.ts). */
const DMARC_PASSED = /^[^;]*; dmarc=pass\b/;

/** `sender`: of the envelope, as it came. */
export function departureOf(trace: DeliveryTrace, sender: string, to?: Destination): Departure {
  const origin = originOf(trace);
  const isWrittenHere = origin === 'login' || origin === 'neighbour' || origin === 'ourselves';
  const isSpam = saysSpam(trace.spam ?? '');
  const name = to && trace.names.get(to.address);
  return {
    leaves: !isSpam || to?.isOurs === true,
    isSigned: isWrittenHere,
    isWrittenHere,
    sender: to === undefined || to.isOurs || sender === '' ? 'kept' : senderOf(trace, sender, to),
    sharedFields: [{ name: 'Received', value: withoutLogin(trace.received) }],
    ownFields: [
      // Reveals a loop if the message comes back (transport/reception/delivery-loop.ts).
      ...(name === undefined ? [] : [{ name: 'Delivered-To', value: name }]),
      ...(isSpam ? [{ name: 'X-Spam-Status', value: trace.spam ?? '' }] : []),
    ],
    // The sender of spam is made up (RFC 5321 6.2), and nobody answers the null sender (4.5.5).
    isReported: !isSpam && sender.includes('@'),
  };
}

/**
 * One of our envelope senders would pass SPF, and thus DMARC for an author in our domains. So outside mail that claims
 * such an author gets no sender, unless it has passed DMARC.
 */
function senderOf(trace: DeliveryTrace, sender: string, to: Destination): Departure['sender'] {
  const isPretended = to.isAuthorOurs && originOf(trace) === 'outside' && !DMARC_PASSED.test(trace.results ?? '');
  if (to.isSenderOurs) return isPretended ? 'none' : 'kept';
  if (!sender.includes('@')) return 'none';
  return isPretended ? 'kept' : 'rewritten';
}

/** The domain of ours by which the sender has reached this recipient, if the trace tells. */
export function namedDomain({ names }: DeliveryTrace, reference: string): string | undefined {
  return parseAddress(names.get(addressIn(reference)) ?? '')?.domain;
}
