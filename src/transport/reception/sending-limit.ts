/** Whether a submitted message is within its account's limits. Asked at its end, when all recipients are known. */
import type { CopyFinder } from '../../copy-api/copy-finder.ts';
import { askToCountSent } from '../../directory/sending-limits.ts';
import type { SendingLimits } from '../../settings/transport-settings.ts';
import { replies } from '../replies.ts';
import type { IncomingMessage, Verdict } from './acceptance.ts';

/** Undefined: it is, and its recipients are counted. */
export async function refusalByLimits(
  { login, recipients }: IncomingMessage,
  limits: SendingLimits,
  finderOf: (storageGroup: string) => CopyFinder | undefined,
): Promise<Verdict | undefined> {
  if (login === undefined) return undefined;
  const outside = recipients.filter(({ isOutgoing }) => isOutgoing);
  if (outside.length === 0) return undefined;
  const question = { address: login.address, recipients: new Set(outside.map(({ address }) => address)).size, limits };
  // Not the recipients' storage group: mail for a contact leaves by whichever serves.
  const verdict = await askToCountSent(finderOf(login.storageGroup), question);
  return verdict === 'allowed'
    ? undefined
    : { kind: 'answer', replies: recipients.map(() => replies.sendingLimit[verdict]) };
}
