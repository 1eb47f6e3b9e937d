/**
 * The table of requests that a host's service handles (admin/host-methods.ts). They come from commands, which may run
 * on any host, and from the front ends.
 */

import {
  alertSenderMethod,
  alertSettingsMethod,
  testAlertMethod,
  testWitnessAlertMethod,
} from '../../admin/alerts/alert-methods.ts';
import { etcdMethods } from '../../admin/cluster/etcd-methods.ts';
import { descriptionMethods, hostMethods } from '../../admin/host-methods.ts';
import { ClusterWatch } from '../../admin/monitoring/cluster-watch.ts';
import { DirectoryPlaces } from '../../admin/placement/directory-places.ts';
import { openSessionsMethod } from '../../admin/recipients/access/session-methods.ts';
import { handler } from '../../base/wire/method.ts';
import { cachedAmong } from '../../directory/recipient-cache.ts';
import { checkEtcd } from '../../integrations/etcd/check-etcd.ts';
import { queryDirectory } from '../../integrations/ldap/directory-query.ts';
import { hostFiles } from '../../platform/config/cluster-files.ts';
import { FileDirectoryCache } from '../../platform/disk/directory-cache.ts';
import { scaledTimeout } from '../../platform/process/timeout-scale.ts';
import { rereadSettings } from '../../processes/common/local-settings.ts';
import type { RequestHandler } from '../commands/admin-service.ts';
import { describeHostHandler } from '../description/host-descriptions.ts';
import type { AddHostRequest } from '../host-config/host-list.ts';
import { learnDescription, learnHosts, learnMailScope } from '../host-config/host-list-watch.ts';
import { jobHandlers } from '../jobs/job-handlers.ts';
import { alertSenderOf } from '../monitoring/witness-alarm.ts';
import { etcdWarnings } from '../register/etcd-warnings.ts';
import { forcedQuorumHandlers } from '../register/forced-quorum.ts';
import { archiveHandlers } from './archive-handlers.ts';
import { handOffServer, handOffStorageGroup } from './hand-offs.ts';
import type { HandlerParts } from './handler-parts.ts';
import { storageHandlers } from './storage-handlers.ts';

const PEEK_TIMEOUT_MS = 2_000;

export function hostHandlers(parts: HandlerParts): readonly RequestHandler[] {
  return [
    ...[statusHandlers, clusterHandlers, configHandlers, mailboxHandlers].flatMap((table) => table(parts)),
    ...jobHandlers({ ...parts, ask: parts.contexts.askInBackground, arrivals: parts.tasks.arrivals }),
    ...storageHandlers(parts),
    ...archiveHandlers(parts),
    ...forcedQuorumHandlers(parts),
    ...parts.tasks.records.handlers,
    ...parts.addresses.handlers(),
    ...parts.tasks.internet.handlers,
    ...parts.tasks.audit.handlers,
    parts.tasks.report.handler,
    ...parts.tasks.credentials.handlers,
  ];
}

function statusHandlers(parts: HandlerParts): readonly RequestHandler[] {
  const { config, contexts, frontEnds, clock } = parts;
  const watch = new ClusterWatch({ ...parts, context: contexts.forBackground });
  return [
    handler(hostMethods.picture, () => watch.picture()),
    handler(hostMethods.ping, () => ({
      links: parts.networks.status(),
      wallMs: clock.wallMs(),
      storageGroups: config.clusteredMailboxServer.storageGroups,
      highestLevel: parts.formats.highest,
      formats: parts.formats,
    })),
    handler(hostMethods.copyReports, () => contexts.reports.local()),
    handler(hostMethods.condition, () => parts.conditions.own()),
    handler(hostMethods.probe, (storageGroups) => contexts.reports.localProbe(storageGroups)),
    describeHostHandler(parts),
    handler(openSessionsMethod, ({ guid }) => frontEnds.openSessions(guid)),
    handler(testAlertMethod, () => frontEnds.testAlert()),
    handler(testWitnessAlertMethod, () => parts.alarm.test()),
    handler(alertSenderMethod, async () => alertSenderOf(await parts.conditions.own())),
    handler(alertSettingsMethod, async () => (await contexts.peekRegister()).alerts ?? {}),
  ];
}

function clusterHandlers(parts: HandlerParts): readonly RequestHandler[] {
  const { cluster, register, keptRegister } = parts;
  return [
    handler(hostMethods.nudge, () => cluster.nudge()),
    handler(hostMethods.handOff, (request) => handOffServer(parts, request)),
    handler(hostMethods.handOffGroup, (request) => handOffStorageGroup(parts, request)),
    handler(etcdMethods.check, (settings) => checkEtcd(settings)),
    handler(etcdMethods.warnings, (settings) => etcdWarnings(settings)),
    handler(etcdMethods.keptRegister, async () => {
      const isInUse = (await register.peek(scaledTimeout(PEEK_TIMEOUT_MS))) !== undefined;
      return { document: keptRegister.document ?? null, isInUse };
    }),
  ];
}

function configHandlers(parts: HandlerParts): readonly RequestHandler[] {
  const { hostList, contexts, tasks } = parts;
  return [
    handler(descriptionMethods.addHost, (request) => hostList.add(request as AddHostRequest)),
    handler(descriptionMethods.removeHost, (request) => hostList.remove(request)),
    handler(descriptionMethods.changeNetworks, (change) => hostList.changeNetworks(change)),
    handler(descriptionMethods.changeDomains, (change) => hostList.changeDomains(change)),
    handler(descriptionMethods.learnDescription, () => learnDescription(parts)),
    handler(descriptionMethods.learnHosts, () => learnHosts(parts)),
    handler(descriptionMethods.learnSettings, async () => {
      parts.onChanged(await contexts.peekRegister());
      await Promise.all([parts.settings.written, tasks.internet.filesWritten()]);
      await Promise.all([parts.frontEnds.rereadSettings(), parts.copies.rereadSettings()]);
      rereadSettings();
      parts.conditions.invalidate();
    }),
    handler(descriptionMethods.mailScope, () => learnMailScope(parts)),
    handler(hostMethods.settleOrganisation, async () => tasks.organisation.settle(await contexts.readRegister())),
  ];
}

function mailboxHandlers(parts: HandlerParts): readonly RequestHandler[] {
  const { dataFolder, contexts, clock } = parts;
  const places = new DirectoryPlaces({ ...parts, context: contexts.forBackground });
  return [
    handler(hostMethods.placeMailbox, ({ address }) => places.place(address)),
    handler(hostMethods.cachedAddresses, async ({ storageGroup, addresses }) =>
      cachedAmong(await new FileDirectoryCache(hostFiles.recipients(dataFolder)).load(), storageGroup, addresses),
    ),
    handler(hostMethods.askDirectory, (request) => queryDirectory(request, clock)),
  ];
}
