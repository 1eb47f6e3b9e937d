/**
 * What only the first access process of a host runs: the console and the API, alerts and the history. So their state,
 * such as the administrators' sessions and challenges, is in one process.
 */
import { existsSync, readFileSync } from 'node:fs';
import { hostMethods } from '../admin/host-methods.ts';
import type { ClusterOverview } from '../admin/monitoring/cluster-overview.ts';
import { LiveOverviews } from '../admin/monitoring/live-overviews.ts';
import type { AdminResponse } from '../admin/registry.ts';
import { encodeBody } from '../base/wire/method.ts';
import { hostFiles } from '../platform/config/cluster-files.ts';
import { cachedUntilChanged } from '../platform/config/file-cache.ts';
import { machineClock, machineRandom } from '../platform/process/machine.ts';
import type { HostLinks } from '../processes/common/host-links.ts';
import type { RoleRequests } from '../processes/common/lifeline.ts';
import { cachedAdministrators, localCustomers, readPostmaster } from '../processes/common/local-settings.ts';
import { sendReport } from '../service/monitoring/alert-channels.ts';
import { HistoryRecorder } from '../service/monitoring/history-recorder.ts';
import { channelOptions, startAlerts } from '../service/monitoring/host-alerts.ts';
import { InboxAlerts } from '../service/monitoring/inbox-alerts.ts';
import { responseTimeoutMs } from '../tools/shell/admin-client.ts';
import type { Administration } from '../web/server/admin-api.ts';
import { AdministratorLogins, type AdministratorLoginsOptions } from '../web/server/administrator-logins.ts';
import type { AdminApiOptions } from '../web/server/http.ts';
import { readPage } from '../web/server/page-files.ts';
import { SecurityKeys } from '../web/server/security-keys.ts';
import type { RoleParts } from './role-parts.ts';

const machine = { clock: machineClock, random: machineRandom };

export function startConsole(parts: RoleParts, dataFolder: string, links: HostLinks) {
  const { config, logger } = parts;
  const { keepKey, ...service } = serviceClient(parts, links);
  const inboxes = existsSync(hostFiles.drill(dataFolder)) ? undefined : inboxesOf(parts, dataFolder);
  const alerts = startAlerts({ ...parts, dataFolder, inboxes, picture: service.picture, clock: machineClock });
  const { history, picture, live } = openOverviews(parts, hostFiles.history(dataFolder), service.picture);
  const administration: Administration = {
    ...service,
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
  };
  const channels = channelOptions({ ...parts, dataFolder, inboxes, clock: machineClock });
  const mailReport: RoleRequests['mailReport'] = (to, report) => sendReport(channels(), to, report).then(() => true);
  return { administration, alerts, mailReport, stop: () => Promise.all([alerts.stop(), history.stop()]) };
}

function inboxesOf({ config, groups }: RoleParts, dataFolder: string): InboxAlerts {
  return new InboxAlerts({
    host: config.host,
    finders: groups.finders,
    acceptedDomains: config.acceptedDomains,
    postmaster: () => readPostmaster(hostFiles.postmaster(dataFolder)),
    customers: localCustomers(dataFolder, machineClock),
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
): Pick<AdminApiOptions, 'execute' | 'catalog' | 'picture'> & Pick<AdministratorLoginsOptions, 'keepKey'> {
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
  };
}
