/** The access process: it authenticates mail clients, relays them to the active copy, and serves HTTP. */
import { existsSync, readFileSync } from 'node:fs';
import { type FrontOptions, startFront } from '../access/front/front.ts';
import { imapProtocol } from '../access/imap/imap-greeting.ts';
import { orUndefinedOnProblem } from '../admin/each-storage-group.ts';
import { hostMethods } from '../admin/host-methods.ts';
import type { ClusterOverview } from '../admin/monitoring/cluster-overview.ts';
import { isServingMail } from '../admin/monitoring/host-checks.ts';
import { LiveOverviews } from '../admin/monitoring/live-overviews.ts';
import type { AdminResponse } from '../admin/registry.ts';
import { encodeBody } from '../base/wire/method.ts';
import { domainCertificates } from '../platform/certificates/domain-certificates.ts';
import { hostFiles } from '../platform/config/cluster-files.ts';
import { cachedUntilChanged } from '../platform/config/file-cache.ts';
import { FurtherListeners } from '../platform/network/extra-listeners.ts';
import { listenShared } from '../platform/network/shared-ports.ts';
import { machineClock, machineRandom } from '../platform/process/machine.ts';
import type { FloatingConnections } from '../processes/access/resets/floating-connections.ts';
import { selfServiceParts } from '../processes/access/self-service-parts.ts';
import { switchedFronts } from '../processes/access/switched-fronts.ts';
import { HostLinks } from '../processes/common/host-links.ts';
import { endWithService } from '../processes/common/lifeline.ts';
import { cachedAdministrators, localSettings } from '../processes/common/local-settings.ts';
import { HistoryRecorder } from '../service/monitoring/history-recorder.ts';
import { startAlerts } from '../service/monitoring/host-alerts.ts';
import { defaultImapSettings } from '../settings/imap-settings.ts';
import { responseTimeoutMs } from '../tools/shell/admin-client.ts';
import { type AdminApi, startAdminApi } from '../web/server/admin-api.ts';
import { AdministratorLogins, type AdministratorLoginsOptions } from '../web/server/administrator-logins.ts';
import type { AdminApiOptions } from '../web/server/http.ts';
import { readPage } from '../web/server/page-files.ts';
import { acceptedDomainOf, type PublicSite } from '../web/server/public/public-routes.ts';
import { SecurityKeys } from '../web/server/security-keys.ts';
import { floatingConnections, receiveReports } from './connection-resets.ts';
import { openRole, type RoleParts } from './role-parts.ts';

const machine = { clock: machineClock, random: machineRandom };

/** Problem('PortInUse' | ...) */
export async function runAccess(dataFolder: string): Promise<void> {
  const parts = openRole(dataFolder, 'access');
  const { clients, logger, groups } = parts;
  let further: FurtherListeners | undefined;
  const onChange = (): void => further?.followPorts();
  const floating = floatingConnections(parts, (address) => further?.serversAt(address) ?? new Map());
  const { imap, switched, openPorts } = await startFronts(parts, dataFolder, { onChange, floating });
  const fronts = [imap, ...switched];
  parts.traffic.sessions = () => fronts.reduce((sum, front) => sum + front.connectionCount(), 0);
  const links = new HostLinks({ network: parts.network, clock: machineClock });
  const service = serviceClient(parts, links);
  const alerts = startAlerts({ ...parts, dataFolder, picture: service.picture, clock: machineClock });
  const pictures = openOverviews(parts, hostFiles.history(dataFolder), service.picture);
  const { history, live } = pictures;
  const api = await startHttp(parts, dataFolder, { ...service, openPorts, onChange, floating, links }, pictures);
  const watch = parts.watchCertificate((renewed) => {
    for (const each of [...fronts, api]) each.showCertificate(renewed);
  });
  const mail = imap.servers.map((server, index) => ({ port: imap.ports[index] ?? 0, server: () => server }));
  const ports = [...mail, ...switched.flatMap((front) => front.ports), ...api.ports];
  further = new FurtherListeners({ ports, logger, listen: listenShared });
  receiveReports(parts, floating);
  logger.info({ ports: imap.ports, api: clients.api }, 'clients may connect');
  endWithService(logger, {
    stop: async () => {
      watch.stop();
      floating.close();
      further.close();
      const closed = [...fronts, api].map((each) => each.close());
      await Promise.all([alerts.stop(), history.stop(), ...closed, parts.lastLogins.save()]);
      parts.people.close();
      groups.close();
    },
    onHostsChanged: () => {
      groups.reread();
      floating.followHosts();
    },
    onClusterNews: () => live.noticed(),
    onAddresses: (addresses, announced) => {
      api.isAlsoAt(addresses);
      further.listenAt(addresses);
      floating.hold(announced);
    },
    report: () => ({
      ...parts.report(),
      ...alerts.report(),
      portFaults: [...switched.flatMap(({ faults }) => faults), ...api.faults()],
    }),
    testAlert: () => alerts.test(),
    read: parts.read,
    lastLogins: (addresses) => parts.lastLogins.of(addresses),
    recentLogins: (account) => parts.lastLogins.recent(account),
    openSessions: (guid) => parts.sessions.of(guid),
    onSettings: async () => {
      watch.lookNow();
      await Promise.all([api.followSettings(), ...switched.map((front) => front.follow())]);
    },
  });
}

interface PortHooks {
  /** Called when a port is opened or closed. */
  readonly onChange: () => void;
  readonly floating: FloatingConnections;
}

/** Rejects if the IMAP ports cannot be bound, which ends the process. */
async function startFronts(parts: RoleParts, dataFolder: string, { onChange, floating }: PortHooks) {
  const { config, clients, logger, copies, groups, certificate, loginsBy } = parts;
  const shared: Omit<FrontOptions, 'protocol' | 'listeners' | 'limits' | 'verify'> = {
    certificate,
    allowPlaintextLogin: config.allowPlaintextLogin,
    finders: groups.finders,
    network: copies,
    clock: machineClock,
    logger,
    admission: parts.admission,
    prepare: floating.tracking(parts.prepareForUsers),
    listen: listenShared,
  };
  const imap = await startFront({
    ...shared,
    protocol: imapProtocol,
    verify: loginsBy('IMAP'),
    listeners: [
      { address: clients.address, port: clients.imap, implicitTls: false },
      { address: clients.address, port: clients.imaps, implicitTls: true },
    ],
    limits: localSettings(hostFiles.imap(dataFolder), defaultImapSettings, machineClock),
  });
  const { fronts: switched, openPorts } = switchedFronts({ ...shared, dataFolder, clients, loginsBy, onChange });
  await Promise.all(switched.map((front) => front.follow()));
  return { imap, switched, openPorts };
}

interface HttpParts extends ReturnType<typeof serviceClient>, PortHooks {
  readonly openPorts: () => PublicSite['ports'];
  readonly links: HostLinks;
}

function startHttp(
  parts: RoleParts,
  dataFolder: string,
  { keepKey, execute, catalog, isServing, openPorts, onChange, floating, links }: HttpParts,
  { history, picture, live }: ReturnType<typeof openOverviews>,
): Promise<AdminApi> {
  const { config, clients, certificate, internet, logger } = parts;
  const selfService = selfServiceParts(parts, dataFolder, links);
  const site = {
    settings: internet,
    acceptedDomains: () => config.acceptedDomains,
    get ports() {
      return openPorts();
    },
    hasDav: () => selfService.settings().isDavEnabled,
    isServing,
  };
  const ofDomain = domainCertificates(dataFolder, logger);
  return startAdminApi({
    execute,
    catalog,
    picture,
    live,
    history: () => history.history,
    console: readPage('console'),
    administrators: new AdministratorLogins({
      administrators: () => cachedAdministrators(dataFolder),
      keys: new SecurityKeys({ acceptedDomains: () => config.acceptedDomains, ...machine }),
      keepKey,
      ...machine,
      logger,
    }),
    tokenSha256: watchTokenDigest(dataFolder),
    site,
    selfService: { ...selfService, site },
    onChange,
    certificateFor: async (name) => {
      const domain = name === internet().fqdn ? undefined : acceptedDomainOf(site, name);
      return domain === undefined ? undefined : await ofDomain(domain);
    },
    prepare: floating.tracking((server) => parts.proxied.before(server)),
    prepareForUsers: floating.tracking(parts.prepareForUsers),
    listen: listenShared,
    config,
    clients,
    certificate,
    clock: machineClock,
    logger,
  });
}

/** Follows a replacement of the API token. If the file is lost, the last digest stays in use. */
function watchTokenDigest(dataFolder: string): () => string {
  const path = hostFiles.apiTokenSha256(dataFolder);
  let digest = readFileSync(path, 'utf8').trim();
  return cachedUntilChanged([path], () => {
    if (existsSync(path)) digest = readFileSync(path, 'utf8').trim();
    return digest;
  });
}

/** The cluster overviews for the console: current, live and historical. */
function openOverviews({ groups, logger }: RoleParts, path: string, look: AdminApiOptions['picture']) {
  const sharedLook = async (): Promise<ClusterOverview> => {
    const seen = await look();
    live.saw(seen);
    return seen;
  };
  const history = new HistoryRecorder({ path, picture: sharedLook, clock: machineClock, logger });
  const picture = () => history.picture();
  const live = new LiveOverviews({ picture, clock: machineClock });
  // The copy finders are the first to notice that a copy starts or stops serving. On a host without copies, nothing
  // else notices it.
  groups.follow({ onAdded: (finder) => void finder.onChange(() => live.noticed()) });
  return { history, picture, live };
}

/** This host's service executes commands and builds the overview, because it has access to the register. */
function serviceClient(
  { config }: RoleParts,
  links: HostLinks,
): Pick<AdminApiOptions, 'execute' | 'catalog' | 'picture'> &
  Pick<AdministratorLoginsOptions, 'keepKey'> &
  Pick<PublicSite, 'isServing'> {
  return {
    execute: async (command, parameters, caller, onProgress) => {
      const limitMs = responseTimeoutMs({ command, parameters });
      const order = encodeBody({ command, parameters, caller });
      const response =
        onProgress === undefined
          ? links.ask(config.host, hostMethods.command, order, limitMs)
          : links.askLong(config.host, hostMethods.command, order, onProgress, limitMs);
      return JSON.parse(String(await response)) as AdminResponse;
    },
    catalog: (form, { domains }) =>
      links.ask(config.host, hostMethods.catalog, { form, domains: domains && [...domains] }),
    keepKey: (given) => links.ask(config.host, hostMethods.keepSecurityKey, given),
    picture: () => links.ask(config.host, hostMethods.picture, undefined),
    isServing: async () => {
      const condition = await orUndefinedOnProblem(links.ask(config.host, hostMethods.condition, undefined));
      return condition !== undefined && isServingMail(condition, config.clusteredMailboxServer.storageGroups);
    },
  };
}
