/** The parts that the hub's and the access role's processes have in common, made from the host's configuration. */

import { join } from 'node:path';
import { Authenticator, type LoginRequest, type LoginResult, type Logins } from '../../access/authentication.ts';
import type { LoginExchange, LoginStep } from '../../access/scram-logins.ts';
import { assert } from '../../base/assert.ts';
import type { Logger } from '../../base/logger.ts';
import type { Network } from '../../base/network.ts';
import { Problem } from '../../base/problem.ts';
import type { Periodical } from '../../cluster/run-periodically.ts';
import { CopyFinder } from '../../directory/copy-finder.ts';
import { GroupFinders } from '../../directory/known-groups.ts';
import { directoryLimits } from '../../directory/limits.ts';
import { probeRead } from '../../directory/read-probe.ts';
import { adoptHosts } from '../../host/adopt-hosts.ts';
import { readClientCertificate, watchClientCertificate } from '../../host/client-certificate.ts';
import type { ClientPorts, HostConfig } from '../../host/config.ts';
import { copiesIn, locateEndpoint } from '../../host/endpoints.ts';
import { tuneGarbageCollection } from '../../host/garbage.ts';
import { type Identity, identityFolders, readIdentity } from '../../host/identity.ts';
import { LocalSockets } from '../../host/local-sockets.ts';
import { machineClock, machineRandom } from '../../host/machine.ts';
import { pinoLogger } from '../../host/pino-logger.ts';
import { TlsNetwork } from '../../host/tls-network.ts';
import { loadAgreedConfig } from '../host/agreed-config.ts';
import { readLoginKey } from '../host/heartbeat-key.ts';
import { belongsTo } from '../host/host-callers.ts';
import { HostLinks } from '../host/host-links.ts';
import { covers, type MailScope } from '../host/host-list-watch.ts';
import { endOnInternalError, type RoleDuties, type RoleReport } from '../host/lifeline.ts';
import { notedSettings } from '../host/settings-note.ts';
import { OrganisationPeople } from '../ldap/organisation-people.ts';
import { hostFiles } from '../provision/cluster-files.ts';
import { RoleTraffic } from './role-traffic.ts';

export interface RoleParts {
  readonly config: HostConfig;
  readonly clients: ClientPorts;
  readonly logger: Logger;
  readonly network: TlsNetwork;
  /** The same, with a shorter way to this host's own copies. */
  readonly copies: Network;
  /** Told to reread when hosts, storage groups or domains are others: it takes them all into `config`. */
  readonly groups: GroupFinders;
  /** Where people are kept by somebody else, if they are. */
  readonly people: OrganisationPeople;
  readonly login: Logins;
  readonly traffic: RoleTraffic;
  /** What it says of itself to the service. */
  readonly report: () => RoleReport;
  readonly read: RoleDuties['read'];
  /** What clients are shown to begin with. */
  readonly certificate: Identity;
  /** Tells of each later one, from now on. */
  readonly watchCertificate: (onRenewed: (identity: Identity) => void) => Periodical;
}

export function openRole(dataFolder: string, role: 'hub' | 'access'): RoleParts {
  tuneGarbageCollection(role);
  const config = loadAgreedConfig(dataFolder);
  const { clients } = config;
  assert(clients !== undefined, `A host with the role ${role} has ports for clients`);
  const logger = pinoLogger({ host: config.host, role });
  endOnInternalError(logger);
  const network = new TlsNetwork({
    identity: readIdentity(join(dataFolder, identityFolders.host)),
    locate: (endpoint) => locateEndpoint(config, endpoint),
    belongs: belongsTo(config),
    logger,
    // People come in all the same. Without its port a hub keeps no mail for others.
    onListenError: (endpoint, problem) => logger.error({ endpoint, reason: problem.message }, 'a port cannot be used'),
  });
  const copies = new LocalSockets({ network, host: config.host, folder: hostFiles.sockets(dataFolder), logger });
  const groups = findGroups(dataFolder, { config, network, copies, logger });
  const { finders, catchUp } = groups;
  const people = new OrganisationPeople({ finders, clock: machineClock, logger });
  people.start();
  const imap = notedSettings(hostFiles.imap(dataFolder), { offersScram: false }, machineClock);
  const authenticator = new Authenticator({
    finders,
    catchUp,
    people: { directory: people, acceptedDomains: config.acceptedDomains },
    get mainDomain() {
      return config.acceptedDomains[0];
    },
    loginKey: readLoginKey(dataFolder, logger),
    wantsScram: () => wantsScram(imap(), people),
    clock: machineClock,
    random: machineRandom,
    logger,
  });
  groups.follow({ onAdded: (finder) => authenticator.onStorageGroup(finder) });
  const place = { folder: join(dataFolder, identityFolders.clients), clock: machineClock, logger };
  const certificate = readClientCertificate(place);
  const watchCertificate: RoleParts['watchCertificate'] = (onRenewed) =>
    watchClientCertificate({ ...place, shown: certificate, onRenewed });
  const traffic = new RoleTraffic();
  const login = countedLogins(authenticator, traffic);
  const report = (): RoleReport => ({
    traffic: traffic.report(),
    sendsAlerts: role === 'access' && config.alerts !== undefined,
    ...(people.fault !== undefined && { directoryFault: people.fault }),
    lost: finders.filter((finder) => finder.active() === undefined).map((finder) => finder.storageGroup),
  });
  const common = { config, clients, logger, network, copies, groups, people, login, traffic };
  return { ...common, report, read: readerOf(groups), certificate, watchCertificate };
}

function readerOf({ finders }: GroupFinders): RoleDuties['read'] {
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
      const scope = (await links.ask(config.host, 'mail-scope', {}, directoryLimits.catchUpTimeoutMs)) as MailScope;
      if (!covers(config, scope)) groups.reread();
      if (covers(config, scope)) return scope.storageGroups;
      const message = `Cannot take up every storage group and domain on ${config.host}. See Test-ReplicationHealth.`;
      throw new Problem('HostBehind', message, { temporary: true });
    },
    open: (storageGroup, hosts) => new CopyFinder({ network: copies, clock, logger, storageGroup, hosts }),
    clock,
    logger,
  });
  return groups;
}

/** A directory that checks passwords itself has no keys for it, and clients choose the strongest that is announced. */
export function wantsScram(settings: { readonly offersScram: boolean }, people: OrganisationPeople): boolean {
  return settings.offersScram && people.isNone;
}

function countedLogins(authenticator: Authenticator, traffic: RoleTraffic): Logins {
  const counted = <T extends LoginStep>(step: T): T => {
    if (step.outcome !== 'challenge') traffic.loggedIn(step.outcome);
    return step;
  };
  const { scram } = authenticator;
  const begin = (remoteAddress: string): LoginExchange => {
    const exchange = scram.begin(remoteAddress);
    return { next: async (message) => counted(await exchange.next(message)) };
  };
  const verify = async (request: LoginRequest): Promise<LoginResult> => counted(await authenticator.verify(request));
  return Object.assign(verify, { scram: { isOffered: () => scram.isOffered(), begin } });
}
