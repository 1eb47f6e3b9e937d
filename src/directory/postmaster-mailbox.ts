/**
 * The mailbox that takes mail for postmaster before anybody has thought of it. It is an ordinary mailbox without a
 * password: its mail is safe on every copy, and can be read as soon as an administrator gives it one.
 */
import { isProblem } from '../base/problem.ts';
import { call } from '../base/wire/method.ts';
import type { CopyFinder } from '../copy-api/copy-finder.ts';
import { totalUse } from '../copy-api/domain-methods.ts';
import { recipientMethods } from '../copy-api/recipient-methods.ts';
import { domainOf } from '../mail/transit/outgoing.ts';
import { type LimitsByDomain, limitsOfDomain } from '../settings/domain-limits.ts';

/** True when it is there, whoever has made it; false when its copy cannot say so now. */
export async function makePostmaster(finder: CopyFinder, address: string, limits?: LimitsByDomain): Promise<boolean> {
  const copy = finder.active();
  if (copy === undefined) return false;
  const domain = domainOf(address);
  const { defaultQuotaBytes } = limitsOfDomain(limits, domain) ?? {};
  // It is created in a full domain too, but not with unlimited space.
  const within =
    defaultQuotaBytes === undefined ? {} : { room: { domain, limits: { defaultQuotaBytes }, elsewhere: totalUse([]) } };
  try {
    await call(copy.rpc, recipientMethods.createMailbox, {
      address,
      displayName: 'Postmaster',
      credential: null,
      ...within,
    });
    return true;
  } catch (error) {
    if (!isProblem(error)) throw error;
    return error.code === 'MailboxExists';
  }
}
