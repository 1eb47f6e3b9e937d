/**
 * Reads and changes parts of the mail policy (mail/policy/policy-part.ts). `domain` is a canonical accepted domain, or
 * undefined for the organisation. An administrator of some domains reaches only the parts of those domains.
 */
import { isProblem, temporaryProblem } from '../../base/problem.ts';
import type { RequestOf } from '../../base/wire/method.ts';
import { organisationOf } from '../../cluster/register/configuration/organisation.ts';
import { settingsMethods } from '../../copy-api/mailflow/settings-methods.ts';
import {
  type PolicyPart,
  type PolicySetting,
  parsePolicySettingName,
  policyDigest,
  policySettingName,
} from '../../mail/policy/policy-part.ts';
import type { AdminContext } from '../context.ts';
import { adminLimits } from '../limits.ts';
import { askOrganisation, homeOutside, spreadOrganisation } from '../organisation.ts';
import { untilSettingsApplied } from '../until-applied.ts';

/** Problem('NotActive' | 'PermissionDenied' | …) */
export async function readPolicy<T>(context: AdminContext, part: PolicyPart<T>, domain?: string): Promise<T> {
  const document = await context.register();
  if (organisationOf(document).policy === undefined) return part.empty;
  return parsePart(part, await readSetting(context, policySettingName(part.name, domain, document.domainIds)));
}

/**
 * Returns the new value when the hubs apply it. `change` may throw, and runs again if another command has changed the
 * part meanwhile. Problem('PolicyTooLarge' | 'SettingsChanged' | 'OrganisationAway' | …)
 */
export async function changePolicy<T>(
  context: AdminContext,
  part: PolicyPart<T>,
  change: (current: T) => T | Promise<T>,
  domain?: string,
): Promise<T> {
  const document = await context.register();
  const name = policySettingName(part.name, domain, document.domainIds);
  for (let attempt = 1; ; attempt++) {
    const stored = await readSetting(context, name);
    const next = await change(parsePart(part, stored));
    const json = JSON.stringify(next);
    const request = {
      name,
      value: json === JSON.stringify(part.empty) ? null : json,
      over: policyDigest(stored) ?? '',
    };
    try {
      // A confined context checks this request, and then calls publishPolicy itself (confined-requests.ts).
      if (context.caller.domains === undefined) await publishPolicy(context, request);
      else await context.askActiveCopy(organisationOf(document).home, settingsMethods.setPolicy, request);
      return next;
    } catch (error) {
      if (!isProblem(error, 'SettingsChanged') || attempt === adminLimits.policyAttempts) throw error;
    }
  }
}

/** Stores a part in the home, and brings it to the other storage groups, the register and the hubs. */
export async function publishPolicy(whole: AdminContext, request: RequestOf<typeof settingsMethods.setPolicy>) {
  const stored = await whole.askActiveCopy(await homeOutside(whole), settingsMethods.setPolicy, request);
  await spreadOrganisation(whole);
  if (!(await whole.untilRegister((document) => organisationOf(document).version >= stored.version)))
    throw temporaryProblem(
      'NotObeyed',
      'Cannot confirm the change of the mail policy: it is stored, but no node has passed it to the hubs yet. They try again each minute; check them with Test-ReplicationHealth.',
    );
  await untilSettingsApplied(whole);
  return stored;
}

/** For a domain that is being removed. Its parts would apply to nobody, but count against the size limit. */
export async function removeDomainPolicy(context: AdminContext, domain: string): Promise<void> {
  if (organisationOf(await context.register()).policy === undefined) return;
  const [all] = await askOrganisation(context, settingsMethods.policy, {});
  for (const part of all?.settings.filter(({ name }) => parsePolicySettingName(name).domain === domain) ?? [])
    await publishPolicy(context, { name: part.name, value: null, over: policyDigest([part]) ?? '' });
}

/** Returns one setting, or none. */
async function readSetting(context: AdminContext, name: string): Promise<readonly PolicySetting[]> {
  const [response] = await askOrganisation(context, settingsMethods.policy, { name });
  return response?.settings ?? [];
}

function parsePart<T>(part: PolicyPart<T>, [stored]: readonly PolicySetting[]): T {
  return stored === undefined ? part.empty : (JSON.parse(stored.value) as T);
}
