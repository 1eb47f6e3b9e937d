/** How mailboxes and groups are called: the parameters that Set-Mailbox and Set-DistributionGroup share. */
import type { z } from 'zod';
import { adminLimits } from '../limits.ts';
import { lineOfText, mailAddress } from '../schemas.ts';
import { addressList, emailAddresses, parseEmailAddresses } from './email-addresses.ts';
import type { MailboxChange } from './people.ts';

export const nameParameters = {
  DisplayName: lineOfText(adminLimits.nameCharacters).describe('The name that people see.').optional(),
  PrimarySmtpAddress: mailAddress
    .describe('The first mail address from now on; the one before stays as a further one.')
    .optional(),
  EmailAddresses: emailAddresses
    .describe(
      'All further mail addresses, with commas between. The primary one stays, unless SMTP: stands before another.',
    )
    .optional(),
  AddEmailAddress: addressList.describe('Further mail addresses to add, with commas between.').optional(),
  RemoveEmailAddress: addressList.describe('Further mail addresses to take away, with commas between.').optional(),
};

/** Undefined when nothing of it is given. Problem('ParameterInvalid') */
export function givenNames(given: z.infer<z.ZodObject<typeof nameParameters>>): MailboxChange | undefined {
  const { DisplayName: displayName, PrimarySmtpAddress: address, EmailAddresses: list } = given;
  const { AddEmailAddress: added, RemoveEmailAddress: removed } = given;
  const change: MailboxChange = {
    ...(list && parseEmailAddresses(list)),
    ...(displayName !== undefined && { displayName }),
    ...(address !== undefined && { address }),
    ...(added && { added }),
    ...(removed && { removed }),
  };
  return Object.keys(change).length === 0 ? undefined : change;
}
