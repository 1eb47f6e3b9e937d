/** Set-MailboxDatabase: sets the default limits of a storage group's mailboxes, and how many mailboxes it gets. */
import { z } from 'zod';
import { Problem } from '../../../base/problem.ts';
import { setProvisioning } from '../../../cluster/placement/placement-changes.ts';
import { retentionMethods } from '../../../copy-api/mailboxes/retention-methods.ts';
import { ageLimitSettings, limitSettings } from '../../../settings/mailbox-settings.ts';
import { provisioningSettings } from '../../../settings/provisioning-settings.ts';
import { declareCommand } from '../../command.ts';
import { findStorageGroup } from '../../objects.ts';
import { storageGroupIdentity } from '../../parameters/schemas.ts';
import { allowedSettings, givenSettings, settingParameters } from '../../parameters/setting-parameters.ts';
import { setLimits } from '../../recipients/mailbox-rows.ts';

/** In this command, Exchange has another name for one of the limits. */
const defaults = {
  ...limitSettings,
  retentionMs: {
    ...limitSettings.retentionMs,
    name: 'DeletedItemRetention',
    description: 'Days for which deleted items are recoverable; 0 keeps none, default is 14.',
  },
};

export const setMailboxDatabase = declareCommand({
  name: 'Set-MailboxDatabase',
  synopsis: "Sets a storage group's default quotas and retention, and how it takes new mailboxes.",
  description:
    'Sets the quotas, age limits and deleted item retention for those mailboxes of a storage group that have none of their own (Set-Mailbox). The change is replicated to every copy through the log. Omitted settings are unchanged; default resets a setting to no limit, or 14 days. The targets and -IsExcludedFromProvisioning only steer the automatic placement of new mailboxes.',
  parameters: () =>
    z.strictObject({
      Identity: storageGroupIdentity,
      ...settingParameters(defaults),
      ...settingParameters(ageLimitSettings),
      ...settingParameters(provisioningSettings),
    }),
  permission: 'Server Administrator',
  change: { asks: false, describe: ({ Identity: identity }) => `Set the limits of the mailboxes of ${identity}` },
  examples: [
    {
      line: "Set-MailboxDatabase 'mbx01\\First Storage Group' -ProhibitSendReceiveQuota 2GB -DeletedItemRetention 30",
      what: 'Sets a 2 GB quota for all users, and keeps deleted items for 30 days.',
    },
    {
      line: 'Set-MailboxDatabase Board -IsExcludedFromProvisioning:true',
      what: 'Reserves a storage group for chosen users.',
    },
  ],
  handler: async (context, { Identity: identity, ...given }) => {
    const document = await context.register();
    const group = findStorageGroup(document, identity);
    const cannot = `Cannot change how ${group.identity} takes new mailboxes`;
    const [wantedLimits, wanted] = [givenSettings(defaults, given), givenSettings(provisioningSettings, given)];
    const limits = allowedSettings(document, defaults, wantedLimits, `Cannot set quotas for ${group.identity}`);
    const provisioning = allowedSettings(document, provisioningSettings, wanted, cannot);
    if (provisioning.targetMailboxes === 0 || provisioning.targetBytes === 0)
      throw new Problem(
        'ParameterInvalid',
        `${cannot}: a target must be above 0. To stop automatic placement, use -IsExcludedFromProvisioning:true.`,
      );
    const wantedAges = givenSettings(ageLimitSettings, given);
    const ages = allowedSettings(document, ageLimitSettings, wantedAges, `Cannot set age limits for ${group.identity}`);
    // The register's part needs no active copy.
    if (Object.keys(limits).length > 0 || Object.keys({ ...wanted, ...wantedAges }).length === 0)
      await setLimits(context, group, { address: null, limits });
    if (Object.keys(ages).length > 0) await context.askActiveCopy(group.name, retentionMethods.setAgeLimits, ages);
    if (Object.keys(provisioning).length > 0)
      await context.changeRegister((current) => setProvisioning(current, group.name, provisioning));
  },
});
