/**
 * A domain's limits span all storage groups, but a copy knows only its own mailboxes. So the caller (a command or the
 * directory) collects the others' usage and sends it with the change. The copy adds its own part and decides
 * (mailbox/handlers/domain-limit-handlers.ts).
 */

import * as v from 'valibot';
import { Problem } from '../../base/problem.ts';
import { MIB } from '../../base/units.ts';
import { type Checked, defineMethod } from '../../base/wire/method.ts';
import { count, list, mailAddress, text } from '../../base/wire/schemas.ts';
import type { DomainLimits } from '../../settings/domain-limits.ts';
import { UNLIMITED } from '../../settings/setting.ts';
import { byCommands } from '../copy-protocol.ts';
import { directoryLimits } from '../limits.ts';

/** Canonical names. */
export const domainList = list(mailAddress, directoryLimits.maxDomains);
/** By canonical name: the ids of domains (cluster/register/configuration/domain-ids.ts). */
export const domainIds = v.optional(v.record(mailAddress, text(64)));
/** As AddedTimes of mail/domains.ts. */
export const addedTimesSchema = v.optional(v.record(mailAddress, count));

/**
 * Counts the live mailboxes whose primary address is in the domain. `spaceBytes` sums their quotas; a mailbox without
 * a quota, or over it, counts with its size.
 */
const useSchema = v.object({ mailboxes: count, spaceBytes: v.number(), usedBytes: count });
export type DomainUse = Checked<typeof useSchema>;

const limit = v.exactOptional(count);
export const roomSchema = v.strictObject({
  domain: mailAddress,
  limits: v.object({ mailboxes: limit, spaceBytes: limit, defaultQuotaBytes: limit }),
  /** The domain's usage in the other storage groups. */
  elsewhere: useSchema,
});
export type DomainCapacity = Checked<typeof roomSchema>;

/** The usage of each domain, in the order of the request. */
export const domainUseMethod = defineMethod('domain-use', {
  ...byCommands,
  request: domainList,
  response: v.array(useSchema),
});

export function totalUse(uses: readonly (DomainUse | undefined)[]): DomainUse {
  const sum = (key: keyof DomainUse): number => uses.reduce((total, use) => total + (use?.[key] ?? 0), 0);
  return { mailboxes: sum('mailboxes'), spaceBytes: sum('spaceBytes'), usedBytes: sum('usedBytes') };
}

export interface Growth {
  /** The number of mailboxes that the domain gains. */
  readonly mailboxes: number;
  /** The increase in the sum of the domain's quotas; UNLIMITED for a mailbox without a quota. */
  readonly spaceBytes: number;
}

/** A change that adds nothing is allowed even above a limit, which may have been lowered. Problem('DomainFull') */
export function mustFit(cannot: string, domain: string, limits: DomainLimits, use: DomainUse, growth: Growth): void {
  const refusal = (state: string, next: string): Problem =>
    new Problem(
      'DomainFull',
      `${cannot}: ${domain} ${state}. ${next}, or have the limit raised with Set-AcceptedDomain.`,
    );
  const { mailboxes = UNLIMITED, spaceBytes } = limits;
  if (growth.mailboxes > 0 && use.mailboxes + growth.mailboxes > mailboxes)
    throw refusal(`may have ${mailboxes} mailboxes, and has ${use.mailboxes}`, 'Remove one');
  if (spaceBytes === undefined || growth.spaceBytes <= 0) return;
  if (growth.spaceBytes >= UNLIMITED) throw refusal('has a storage limit', 'Give the mailbox a quota');
  const leftBytes = Math.max(0, spaceBytes - use.spaceBytes);
  if (growth.spaceBytes <= leftBytes) return;
  const [left, needed] = [Math.floor(leftBytes / MIB), Math.ceil(growth.spaceBytes / MIB)];
  throw refusal(
    `has ${left}MB of its space left, and this needs ${needed}MB`,
    'Lower the quota of a mailbox that has space to spare',
  );
}
