/** Set-AcceptedDomain: sets a domain's customer and limits, and whether it is shared with another server. */

import { z } from 'zod';
import { Problem } from '../../../base/problem.ts';
import { MAX_CUSTOMER_LENGTH } from '../../../cluster/limits.ts';
import { declareCommand } from '../../command.ts';
import { domainType } from '../../mailflow/mailflow-parameters.ts';
import { setDomainType } from '../../mailflow/relay-domains.ts';
import { lineOfText } from '../../parameters/schemas.ts';
import { allowedSettings, givenSettings, settingParameters } from '../../parameters/setting-parameters.ts';
import { domainRefused, knownDomain } from '../accepted-domains.ts';
import { changeCustomer } from '../domain-customers.ts';
import { changeLimits, domainLimitSettings } from '../domain-limits.ts';
import { acceptedDomain } from '../domain-parameters.ts';

export const setAcceptedDomain = declareCommand({
  name: 'Set-AcceptedDomain',
  synopsis:
    "Sets a domain's customer, its limits of mailboxes and space, and whether mail to unknown addresses is relayed.",
  description:
    "In an InternalRelay domain, mail to an unknown address is relayed through the domain's send connector, so users can be migrated one by one. In an Authoritative domain it is rejected. The hubs apply the change within seconds. With MaxSpace, every mailbox of the domain gets a quota of its own: the one that it has, or else DefaultMailboxQuota.",
  parameters: () =>
    z.strictObject({
      Identity: acceptedDomain,
      DomainType: domainType.optional(),
      Customer: lineOfText(MAX_CUSTOMER_LENGTH)
        .trim()
        .min(1, 'it is empty')
        .describe(
          "A name. Domains with the same one share an address list, rooms and folders. none: it is the operator's.",
        )
        .optional(),
      ...settingParameters(domainLimitSettings),
    }),
  aliases: { DomainName: 'Identity' },
  permission: 'Server Administrator',
  change: {
    asks: false,
    describe: ({ Identity: domain, DomainType: type, Customer: customer }) => {
      if (customer !== undefined) return `Set the customer of ${domain} to ${customer}`;
      return type === undefined ? `Set the limits of ${domain}` : `Make ${domain} ${type}`;
    },
  },
  examples: [
    {
      line: 'Set-AcceptedDomain example.org -DomainType InternalRelay',
      what: 'Shares the domain with the old server.',
    },
    {
      line: 'Set-AcceptedDomain example.org -MaxMailboxes 25 -MaxSpace 100GB -DefaultMailboxQuota 2GB',
      what: 'Limits the mailboxes and space of a customer.',
    },
    { line: 'Set-AcceptedDomain example.org -Customer Example', what: "Joins it to that customer's other domains." },
  ],
  handler: async (context, { Identity: wanted, DomainType: type, Customer: customer, ...given }) => {
    const wished = givenSettings(domainLimitSettings, given);
    const limits = allowedSettings(await context.register(), domainLimitSettings, wished, `Cannot change ${wanted}`);
    const hasLimits = Object.keys(limits).length > 0;
    if (type === undefined && customer === undefined && !hasLimits)
      throw new Problem(
        'ParameterInvalid',
        `Cannot change ${wanted}: nothing was given. Give -DomainType, -Customer or a limit.`,
      );
    const domain = knownDomain(context, wanted);
    if (domain === undefined) throw domainRefused(wanted, 'change', 'it is not accepted. Add-AcceptedDomain adds it');
    if (customer !== undefined) await changeCustomer(context, domain, customer);
    if (hasLimits) await changeLimits(context, domain, limits);
    if (type !== undefined) await setDomainType(context, domain, type);
  },
});
