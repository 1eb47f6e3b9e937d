/**
 * Reads and changes the organisation's settings (service/organisation/organisation-sync.ts). Changes go to one storage
 * group, their home.
 */
import { temporaryProblem } from '../base/problem.ts';
import type { Method } from '../base/wire/method.ts';
import { hostOf } from '../cluster/copy-name.ts';
import { isCurrent, moveHome, organisationOf, servedFromHome } from '../cluster/register/configuration/organisation.ts';
import type { RegisterDocument } from '../cluster/register/register-document.ts';
import { settingsMethods } from '../copy-api/mailflow/settings-methods.ts';
import type { CheckResult } from './check-result.ts';
import { type ClusterFacts, isServing } from './cluster-facts.ts';
import type { AdminContext } from './context.ts';
import { listEach, orUndefinedOnProblem } from './each-storage-group.ts';
import { hostMethods } from './host-methods.ts';
import { type StorageGroup, storageGroupsOf } from './objects.ts';

/** Returns one response, or one per storage group while each has its own settings. Problem('NotActive' | …) */
export async function askOrganisation<Q, A>(
  context: AdminContext,
  method: Method<Q, A>,
  ...[request]: undefined extends Q ? [] : [NoInfer<Q>]
): Promise<readonly A[]> {
  const document = await context.register();
  const ask = async ({ name }: { name: string }): Promise<A[]> => [
    await context.askActiveCopy(name, method, request as Q),
  ];
  if (organisationOf(document).version === 0) return await listEach(context, storageGroupsOf(document), ask);
  const name = await currentGroup(context, document);
  if (name !== undefined) return await ask({ name });
  const responses = await listEach(context, storageGroupsOf(document), ask);
  context.reportProgress('Warning: no storage group that answers has the last change, so this may be out of date.');
  return responses.slice(0, 1);
}

/** Returns when every reachable storage group has the change. Problem('NotActive' | 'OrganisationAway' | …) */
export async function changeOrganisation<Q>(
  context: AdminContext,
  method: Method<Q, void>,
  request: NoInfer<Q>,
): Promise<void> {
  await context.askActiveCopy(await homeOutside(context), method, request);
  await spreadOrganisation(context);
}

/** Returns the home, after moving it if it is offline or is `leaving`. Problem('OrganisationAway') */
export async function homeOutside(context: AdminContext, leaving?: string): Promise<string> {
  await settleOrganisation(context);
  const document = await context.register();
  const home = await currentGroup(context, document, leaving);
  if (home === undefined)
    throw temporaryProblem(
      'OrganisationAway',
      `Cannot reach the organisation's settings: no ${leaving === undefined ? '' : 'other '}online storage group has their last change. Mount ${organisationOf(document).home}, or wait for its failover.`,
    );
  if (await context.changeRegister((current) => moveHome(current, home)))
    context.reportProgress(`the organisation's settings are changed in ${home} from now on`);
  return home;
}

/** Warns about storage groups that are behind. They catch up automatically. */
export async function spreadOrganisation(context: AdminContext): Promise<void> {
  const behind = await settleOrganisation(context);
  if (behind.length === 0 || organisationOf(await context.register()).version === 0) return;
  context.reportProgress(`Warning: ${behind.join(', ')} will get the organisation's settings when served again.`);
}

/** Called before a storage group that was offline is used again. */
export async function catchUpOrganisation(context: AdminContext): Promise<void> {
  if (organisationOf(await context.register()).version > 0) await settleOrganisation(context);
}

/** Returns the storage groups that are behind. The settings contain secrets, so a node does the copying. */
export async function settleOrganisation(context: AdminContext): Promise<readonly string[]> {
  const document = await context.register();
  const nodes = servedFromHome(document).map((name) => hostOf(document.storageGroups[name]?.active ?? ''));
  for (const node of new Set(nodes)) {
    const settled = await orUndefinedOnProblem(context.askHost(node, hostMethods.settleOrganisation, undefined));
    if (settled === undefined) continue;
    for (const note of settled.notes) context.reportProgress(`Warning: ${note}`);
    return settled.behind;
  }
  return Object.keys(document.storageGroups);
}

async function currentGroup(
  context: AdminContext,
  document: RegisterDocument,
  leaving?: string,
): Promise<string | undefined> {
  for (const name of servedFromHome(document).filter((each) => each !== leaving))
    if ((await hasCurrent(context, document, name)) === true) return name;
  return undefined;
}

/** Undefined if the storage group does not respond. */
async function hasCurrent(
  context: AdminContext,
  document: RegisterDocument,
  name: string,
): Promise<boolean | undefined> {
  const own = await orUndefinedOnProblem(context.askActiveCopy(name, settingsMethods.version, undefined));
  return own && isCurrent(own, organisationOf(document));
}

/** For each clustered mailbox server: one check if several storage groups share settings, and one for a mail policy. */
export async function organisationChecks(context: AdminContext, facts: ClusterFacts): Promise<readonly CheckResult[]> {
  const { document } = facts;
  const groups = storageGroupsOf(document);
  const { version, policy } = organisationOf(document);
  if (version === 0 || (groups.length === 1 && policy === undefined)) return [];
  const behind: StorageGroup[] = [];
  const silent: StorageGroup[] = [];
  // Sequential, so that a periodic check does not open connections to all copies at once.
  for (const group of groups) {
    const has = isServing(facts, group) ? await hasCurrent(context, document, group.name) : undefined;
    if (has !== true) (has === false ? behind : silent).push(group);
  }
  const namesOf = (some: readonly StorageGroup[]): string => some.map(({ identity }) => identity).join(', ');
  const isNowhere = behind.length + silent.length === groups.length;
  const next =
    isNowhere && silent.length > 0 ? `mount or restore ${namesOf(silent)}` : 'wait a minute for the automatic repair';
  const deferred = `no online storage group has the latest settings, so a hub that lacks the mail policy may defer all mail: ${next}`;
  return Object.keys(document.clusteredMailboxServers).flatMap((server) => {
    const names = namesOf(behind.filter((group) => group.server === server));
    const outdated =
      names === '' ? undefined : `${names} lacks the last change of the organisation's settings: ${next}`;
    return [
      ...(groups.length === 1 ? [] : [{ server, check: 'OrganizationSettings', error: outdated }]),
      ...(policy === undefined ? [] : [{ server, check: 'MailPolicy', error: isNowhere ? deferred : undefined }]),
    ];
  });
}
