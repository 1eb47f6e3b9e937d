/** The process of the role access: IMAP clients are authenticated and led to the active copy; the HTTP interface. */
import { readFileSync } from 'node:fs';
import { domainToASCII } from 'node:url';
import { startImapFront } from '../../access/imap-front.ts';
import type { AdminApiOptions } from '../../admin/http.ts';
import type { ClusterPicture } from '../../admin/picture/cluster-picture.ts';
import { LivePictures } from '../../admin/picture/live-pictures.ts';
import type { AdminAnswer } from '../../admin/registry.ts';
import { defaultImapConnections } from '../../base/connection-limits.ts';
import { FurtherListeners } from '../../host/further-listeners.ts';
import { machineClock, machineRandom } from '../../host/machine.ts';
import { answerTimeoutMs, PROGRESS_NOTICE } from '../administration/admin-client.ts';
import { notedAdministrators } from '../host/administrators-note.ts';
import { HostLinks } from '../host/host-links.ts';
import { endWithService } from '../host/lifeline.ts';
import { notedSettings } from '../host/settings-note.ts';
import { hostFiles } from '../provision/cluster-files.ts';
import { startAdminApi } from './admin-api.ts';
import { AdministratorLogins, type AdministratorLoginsOptions } from './administrator-logins.ts';
import { readConsole } from './console-files.ts';
import { HistoryKeeper } from './history-keeper.ts';
import { openRole, type RoleParts } from './role-parts.ts';
import { SecurityKeys } from './security-keys.ts';

/** Hosts and votes that do not answer are waited for, one after the other at worst. */
const PICTURE_TIMEOUT_MS = 15_000;
const KEEP_TIMEOUT_MS = 10_000;

const machine = { clock: machineClock, random: machineRandom };

/** Problem('PortInUse' | ...) */
export async function runAccess(dataFolder: string): Promise<void> {
  const parts = openRole(dataFolder, 'access');
  const { config, clients, logger, copies, groups, certificate } = parts;
  const front = await startImapFront({
    listeners: [
      { address: clients.address, port: clients.imap, implicitTls: false },
      { address: clients.address, port: clients.imaps, implicitTls: true },
    ],
    certificate,
    allowPlaintextLogin: config.allowPlaintextLogin,
    verify: parts.login,
    finders: groups.finders,
    network: copies,
    clock: machineClock,
    logger,
    limits: notedSettings(hostFiles.imap(dataFolder), defaultImapConnections, machineClock),
  });
  parts.traffic.sessions = () => front.connectionCount();
  const { keepKey, ...service } = askService(parts);
  const alerts = await startAlerts(parts, dataFolder, service.picture);
  const { history, picture, live } = openPictures(parts, hostFiles.history(dataFolder), service.picture);
  const api = await startAdminApi({
    ...service,
    picture,
    live,
    history: () => history.history,
    console: readConsole(),
    administrators: new AdministratorLogins({
      administrators: () => notedAdministrators(hostFiles.administrators(dataFolder)),
      keys: new SecurityKeys({ acceptedDomains: () => config.acceptedDomains, ...machine }),
      keepKey,
      ...machine,
      logger,
    }),
    tokenSha256: readFileSync(hostFiles.apiTokenSha256(dataFolder), 'utf8').trim(),
    config,
    clients,
    certificate,
    clock: machineClock,
    logger,
  });
  const watch = parts.watchCertificate((renewed) => {
    front.showCertificate(renewed);
    api.showCertificate(renewed);
  });
  const mail = front.servers.map((server, index) => ({ port: front.ports[index] ?? 0, server: () => server }));
  const further = new FurtherListeners({ doors: [...mail, ...api.doors], logger });
  logger.info({ ports: front.ports, api: clients.api }, 'clients may connect');
  endWithService(logger, {
    stop: async () => {
      watch.stop();
      further.close();
      await Promise.all([alerts?.stop(), history.stop(), front.close(), api.close()]);
      parts.people.close();
      groups.close();
    },
    onHostsChanged: () => groups.reread(),
    onClusterNews: () => live.noticed(),
    onAddresses: (addresses) => {
      api.isAlsoAt(addresses);
      further.listenAt(addresses);
    },
    report: parts.report,
    read: parts.read,
  });
}

/** What the console shows: the cluster now, as it goes on, and as it was. */
function openPictures({ groups, logger }: RoleParts, path: string, look: AdminApiOptions['picture']) {
  const sharedLook = async (): Promise<ClusterPicture> => {
    const seen = await look();
    live.saw(seen);
    return seen;
  };
  const history = new HistoryKeeper({ path, picture: sharedLook, clock: machineClock, logger });
  const picture = () => history.picture();
  const live = new LivePictures({ picture, clock: machineClock });
  // They hear first that a copy serves, or does no more; on a host without copies nobody else does.
  groups.follow({ onAdded: (finder) => void finder.onChange(() => live.noticed()) });
  return { history, picture, live };
}

/** Commands are carried out by this host's service, and it looks at the cluster: it knows the register. */
function askService({
  network,
  config,
}: RoleParts): Pick<AdminApiOptions, 'execute' | 'picture'> & Pick<AdministratorLoginsOptions, 'keepKey'> {
  const links = new HostLinks({ network, clock: machineClock });
  const ask = (question: string, body: object, limitMs: number) => links.ask(config.host, question, body, limitMs);
  return {
    execute: async (command, parameters, caller, onProgress) => {
      const limitMs = answerTimeoutMs({ command, parameters });
      const order = { command, parameters, caller };
      const answer =
        onProgress === undefined
          ? ask('admin', order, limitMs)
          : links.askLong(config.host, 'admin', order, limitMs, onProgress, PROGRESS_NOTICE);
      return (await answer) as AdminAnswer;
    },
    keepKey: async (given) => void (await ask('keep-security-key', given, KEEP_TIMEOUT_MS)),
    picture: async () => (await ask('picture', {}, PICTURE_TIMEOUT_MS)) as ClusterPicture,
  };
}

/** Loaded only where the configuration has a way to send them. */
async function startAlerts(
  { config, logger }: RoleParts,
  dataFolder: string,
  picture: AdminApiOptions['picture'],
): Promise<{ stop(): Promise<void> } | undefined> {
  const { alerts: settings, host, acceptedDomains } = config;
  if (settings === undefined) return undefined;
  const [{ AlertTeller }, { alertWays }] = await Promise.all([import('./alert-teller.ts'), import('./alert-ways.ts')]);
  const common = { settings, clock: machineClock, logger };
  const ways = alertWays({ ...common, hostName: host, domain: domainToASCII(acceptedDomains[0] ?? host) });
  return new AlertTeller({ ...common, host, path: hostFiles.alerts(dataFolder), ways, picture });
}
