/** The parts that the hub's and the access role's processes have in common, built from the host's configuration. */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { descriptionMethods, hostMethods } from '../admin/host-methods.ts';
import { assert } from '../base/assert.ts';
import type { Logger } from '../base/logger.ts';
import { temporaryProblem } from '../base/problem.ts';
import { type SharedState, unshared } from '../base/shared/shared-state.ts';
import { Admission } from '../base/wire/admission.ts';
import type { Network } from '../base/wire/network.ts';
import { CopyFinder } from '../copy-api/client/copy-finder.ts';
import { GroupFinders } from '../directory/known-groups.ts';
import { Authenticator, type Logins } from '../directory/login/authentication.ts';
import { probeRead } from '../directory/read-probe.ts';
import { OrganisationDirectory } from '../integrations/ldap/organisation-directory.ts';
import { checkInThread } from '../integrations/passwords/check-in-thread.ts';
import { readClientCertificate, watchClientCertificate } from '../platform/certificates/client-certificate.ts';
import { type Identity, identityFolders } from '../platform/certificates/identity.ts';
import { adoptHosts } from '../platform/config/adopt-hosts.ts';
import { hostFiles } from '../platform/config/cluster-files.ts';
import type { ClientPorts, HostConfig } from '../platform/config/config.ts';
import { MAX_ACCESS_PROCESSES } from '../platform/config/config.ts';
import { copiesIn } from '../platform/network/channels/endpoints.ts';
import { LocalSockets } from '../platform/network/channels/local-sockets.ts';
import type { TlsNetwork } from '../platform/network/channels/tls-network.ts';
import { ClientDescriptors } from '../platform/network/client-descriptors.ts';
import { admitInOrder, type PrepareServer } from '../platform/network/intercept-connections.ts';
import { ProxiedConnections } from '../platform/network/proxied-connections.ts';
import { tuneGarbageCollection } from '../platform/process/gc-tuning.ts';
import { machineClock, machineRandom } from '../platform/process/machine.ts';
import { openFilesLimit } from '../platform/process/open-files.ts';
import { pinoLogger } from '../platform/process/pino-logger.ts';
import { type SiblingPlace, takeSiblingPlace } from '../platform/shared/shared-folder.ts';
import { countedLogins } from '../processes/access/counted-logins.ts';
import { LastLogins } from '../processes/access/last-logins.ts';
import { OpenSessions } from '../processes/access/open-sessions.ts';
import { HostLinks } from '../processes/common/host-links.ts';
import { endOnInternalError, type RoleHandlers, type RoleReport } from '../processes/common/lifeline.ts';
import { localSettings } from '../processes/common/local-settings.ts';
import { RoleTraffic } from '../processes/common/role-traffic.ts';
import { loadAgreedConfig } from '../service/host-config/agreed-config.ts';
import { covers } from '../service/host-config/host-list-watch.ts';
import { watchDerivedKey } from '../service/security/heartbeat-key.ts';
import { defaultAccountPolicy } from '../settings/account-policy.ts';
import { defaultImapSettings } from '../settings/imap-settings.ts';
import { defaultInternetSettings, type InternetSettings } from '../settings/internet-settings.ts';
import type { LoginProtocol } from '../settings/protocol-settings.ts';
import { openHostNetwork } from './host-network.ts';

export interface RoleParts {
  readonly config: HostConfig;
  readonly clients: ClientPorts;
  readonly logger: Logger;
  /** Undefined if it is the host's only process of its role. */
  readonly place: SiblingPlace | undefined;
  readonly sharedState: SharedState;
  readonly network: TlsNetwork;
  /** Like `network`, but reaches this host's own copies over local sockets. */
  readonly copies: Network;
  /** Its `reread` also loads changed hosts, storage groups and domains into `config`. */
  readonly groups: GroupFinders;
  /** The external LDAP directory, if one is configured. */
  readonly people: OrganisationDirectory;
  readonly authenticator: Authenticator;
  /** Wraps `authenticator` to count and record logins. `protocol` is the name that administrators see. */
  readonly loginsBy: (protocol: LoginProtocol) => Logins;
  readonly traffic: RoleTraffic;
  /** The process's status report to the service. */
  readonly report: () => RoleReport;
  readonly read: RoleHandlers['read'];
  /** The initial certificate for clients. `watchCertificate` reports each later one. */
  readonly certificate: Identity;
  readonly watchCertificate: (onRenewed: (identity: Identity) => void) => ReturnType<typeof watchClientCertificate>;
  readonly lastLogins: LastLogins;
  readonly sessions: OpenSessions;
  readonly internet: () => InternetSettings;
  /** Handles the PROXY protocol on all client ports. */
  readonly proxied: ProxiedConnections;
  readonly admission: Admission;
  readonly descriptors: ClientDescriptors;
  /** Adds those three to a server. The console's port needs none of the users' room, and does not queue behind them. */
  readonly prepareForUsers: PrepareServer;
}

export async function openRole(dataFolder: string, role: 'hub' | 'access'): Promise<RoleParts> {
  tuneGarbageCollection(role);
  const config = loadAgreedConfig(dataFolder);
  const { clients } = config;
  assert(clients !== undefined, `A host with the role ${role} has ports for clients`);
  const { logger, place, sharedState } = await joinSiblings(config.host, role);
  const network = openHostNetwork({
    config,
    dataFolder,
    logger,
    // Clients are still served. A hub without its port only keeps no shadow copies for other hubs.
    onListenError: (endpoint, problem) => logger.error({ endpoint, reason: problem.message }, 'a port cannot be used'),
  });
  const copies = new LocalSockets({ network, host: config.host, folder: hostFiles.sockets(dataFolder), logger });
  const groups = findGroups(dataFolder, { config, network, copies, logger });
  const { finders, catchUp } = groups;
  const bindsIn = role === 'hub' ? config.acceptedDomains : undefined;
  const people = new OrganisationDirectory({ finders, bindsIn, sharedState, clock: machineClock, logger });
  people.start();
  const imap = localSettings(hostFiles.imap(dataFolder), defaultImapSettings, machineClock);
  const domainLimits = localSettings(hostFiles.domainLimits(dataFolder), {}, machineClock);
  const accountPolicy = localSettings(hostFiles.accountPolicy(dataFolder), defaultAccountPolicy, machineClock);
  const lastLogins = new LastLogins({ ...lastLoginFiles(dataFolder, role, place), clock: machineClock, logger });
  const authenticator = new Authenticator({
    finders,
    place: groups.place,
    catchUp,
    people: { directory: people, acceptedDomains: config.acceptedDomains, domainLimits },
    get mainDomain() {
      return config.acceptedDomains[0];
    },
    checkImported: checkInThread,
    sharedState,
    loginKey: watchDerivedKey(dataFolder, 'logins', logger),
    earlierAddresses: (guid) => lastLogins.recent({ guid, addresses: [] }).map(({ from }) => from),
    limitsGuesses: () => accountPolicy().limitsGuesses,
    wantsScram: () => wantsScram(imap(), people),
    requiresSecondFactor: () => accountPolicy().requiresSecondFactor,
    clock: machineClock,
    random: machineRandom,
    logger,
  });
  groups.follow({ onAdded: (finder) => authenticator.onStorageGroup(finder) });
  const certificates = { folder: join(dataFolder, identityFolders.clients), clock: machineClock, logger };
  const certificate = readClientCertificate(certificates);
  const watchCertificate: RoleParts['watchCertificate'] = (onRenewed) =>
    watchClientCertificate({ ...certificates, shown: certificate, onRenewed });
  const logins = loginParts(authenticator, lastLogins);
  const report = (): RoleReport => ({
    traffic: logins.traffic.report(),
    ...(people.fault !== undefined && { directoryFault: people.fault, entryFault: people.entryFault ?? null }),
    lost: finders.filter((finder) => finder.active() === undefined).map((finder) => finder.storageGroup),
  });
  const common = { config, clients, logger, place, sharedState, network, copies, groups, people, ...logins };
  return {
    ...common,
    ...internetParts(dataFolder, logger),
    report,
    read: readerOf(groups),
    certificate,
    watchCertificate,
  };
}

async function joinSiblings(host: string, role: string): Promise<Pick<RoleParts, 'logger' | 'place' | 'sharedState'>> {
  const place = takeSiblingPlace();
  const logger = pinoLogger({ host, role, ...(place && { accessProcess: place.index + 1 }) });
  endOnInternalError(logger);
  if (place === undefined) return { logger, place, sharedState: unshared };
  const { openSharedState } = await import('../platform/shared/open-shared-state.ts');
  return { logger, place, sharedState: await openSharedState(place, machineClock, logger) };
}

/** The first process takes over the files of siblings that the host no longer runs. */
function lastLoginFiles(dataFolder: string, role: string, place: SiblingPlace | undefined) {
  const { index = 0, count = 1 } = place ?? {};
  const pathOf = (each: number) => hostFiles.lastLogins(dataFolder, each === 0 ? role : `${role}-${each + 1}`);
  const all = Array.from({ length: index === 0 ? MAX_ACCESS_PROCESSES : 0 }, (_, each) => pathOf(each));
  return { path: pathOf(index), inherited: all.slice(count).filter((path) => existsSync(path)) };
}

function loginParts(authenticator: Authenticator, lastLogins: LastLogins) {
  const sessions = new OpenSessions(authenticator, machineClock);
  const counts = { authenticator, traffic: new RoleTraffic(), lastLogins, sessions };
  return { ...counts, loginsBy: (protocol: LoginProtocol) => countedLogins(counts, protocol) };
}

function internetParts(dataFolder: string, logger: Logger) {
  const internet = localSettings(hostFiles.internet(dataFolder), defaultInternetSettings, machineClock);
  const proxied = new ProxiedConnections({ proxies: () => internet().proxyAddresses, clock: machineClock, logger });
  const admission = new Admission(machineClock);
  const descriptors = new ClientDescriptors(machineClock, logger, openFilesLimit());
  const prepareForUsers: PrepareServer = (server, refuse) => {
    admitInOrder(server, admission);
    descriptors.guard(server, refuse);
    proxied.before(server);
  };
  return { internet, proxied, admission, descriptors, prepareForUsers };
}

function readerOf({ finders }: GroupFinders): RoleHandlers['read'] {
  return ({ storageGroup, limitMs }) =>
    probeRead(
      finders.find((finder) => finder.storageGroup === storageGroup),
      limitMs,
    );
}

function findGroups(
  dataFolder: string,
  { config, network, copies, logger }: Pick<RoleParts, 'config' | 'network' | 'copies' | 'logger'>,
): GroupFinders {
  const clock = machineClock;
  const links = new HostLinks({ network, clock });
  const groups: GroupFinders = new GroupFinders({
    read: () => {
      adoptHosts(config, loadAgreedConfig(dataFolder), network);
      return new Map(config.clusteredMailboxServer.storageGroups.map((name) => [name, copiesIn(config, name)]));
    },
    askCluster: async () => {
      const scope = await links.ask(config.host, descriptionMethods.mailScope, undefined);
      if (!covers(config, scope)) groups.reread();
      if (covers(config, scope)) return scope.storageGroups;
      const message = `Cannot load every storage group and domain on ${config.host}. See Test-ReplicationHealth.`;
      throw temporaryProblem('HostBehind', message);
    },
    place: (address) => links.ask(config.host, hostMethods.placeMailbox, { address }),
    open: (storageGroup, hosts) => new CopyFinder({ network: copies, clock, logger, storageGroup, hosts }),
    clock,
    logger,
  });
  return groups;
}

/** A directory that checks passwords itself has no SCRAM keys, and clients choose the strongest mechanism offered. */
export function wantsScram(settings: { readonly offersScram: boolean }, people: OrganisationDirectory): boolean {
  return settings.offersScram && people.isNone;
}
