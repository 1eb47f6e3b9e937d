/** Finds the present addresses of a meeting's local parties, so that a former address's next owner gets nothing. */
import type { CopyFinder } from '../../copy-api/copy-finder.ts';
import { referenceMethods } from '../../copy-api/reference-methods.ts';
import { tryActive } from '../../copy-api/try-active.ts';
import { addressIn, guidIn } from '../../mail/transit/recipient-reference.ts';
import { type Reply, replies } from '../replies.ts';

/** For each reference or plain address: an address, or the reply that refuses it. */
export async function currentAddresses(
  source: CopyFinder,
  finders: readonly CopyFinder[],
  recipients: readonly string[],
): Promise<(string | Reply)[]> {
  const isOutdated = (recipient: string): boolean =>
    guidIn(recipient) !== undefined && source.guidFor?.(addressIn(recipient)) !== guidIn(recipient);
  const guids = recipients.filter(isOutdated).flatMap((recipient) => guidIn(recipient) ?? []);
  const asked = guids.length === 0 ? [] : finders;
  const responses = await Promise.all(asked.map((finder) => tryActive(finder, referenceMethods.find, { guids })));
  return recipients.map((recipient) => {
    const at = guids.indexOf(guidIn(recipient) ?? '');
    if (at < 0) return addressIn(recipient);
    const live = responses.find((found) => found?.[at]?.state === 'live')?.[at];
    const isUndecided = responses.some((found) => found === undefined || found[at]?.state === 'moving');
    return live?.address ?? replies.recipient[isUndecided ? 'undecided' : 'unknown'];
  });
}
