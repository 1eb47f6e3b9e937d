/** Reads the machine-readable part of a bounce (RFC 3464). */

export interface Outcome {
  readonly recipient: string;
  readonly action: 'failed' | 'delayed' | 'delivered';
  /** What the status code means, if it is a common one. */
  readonly cause: 'unknownAddress' | 'mailboxFull' | 'tooLarge' | 'unreachable' | 'refused' | undefined;
  /** The other server's words, or else the status code. */
  readonly diagnostic: string;
}

const CAUSES = [
  ['unknownAddress', /^5\.1\.(1|2|3|6|10)\b/],
  ['mailboxFull', /^[45]\.2\.2\b/],
  ['tooLarge', /^5\.(2\.3|3\.4)\b/],
  ['unreachable', /^4\.4\.[1-47]\b|^5\.4\.[47]\b/],
  ['refused', /^5\.7\./],
] as const;

export function isDeliveryStatus({ type }: { readonly type: string }): boolean {
  return /^message\/(global-)?delivery-status$/.test(type);
}

export function parseDeliveryStatus(text: string): Outcome[] {
  const blocks = text.replace(/\r?\n[ \t]+(?=\S)/g, ' ').split(/\n[ \t\r]*\n/);
  return blocks.flatMap((block) => {
    const field = (name: string): string => new RegExp(`^${name}:(.*)`, 'im').exec(block)?.[1]?.trim() ?? '';
    const untyped = (name: string): string => field(name).replace(/^[\w-]+;\s*/, '');
    const recipient = untyped('Original-Recipient') || untyped('Final-Recipient');
    const [word = ''] = /^(failed|delayed|delivered|relayed|expanded)/.exec(field('Action').toLowerCase()) ?? [];
    if (recipient === '' || word === '') return [];
    const action = word === 'failed' || word === 'delayed' ? word : 'delivered';
    const status = field('Status');
    const cause = CAUSES.find(([, pattern]) => pattern.test(status))?.[0];
    return [
      { recipient: recipient.replace(/^<|>$/g, ''), action, cause, diagnostic: untyped('Diagnostic-Code') || status },
    ];
  });
}
