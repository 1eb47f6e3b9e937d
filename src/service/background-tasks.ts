/** The background tasks of a host's service. Most of them react to changes in the register. */

import { exchangeRecords } from '../admin/report/records.ts';
import type { RegisterDocument } from '../cluster/register/register-document.ts';
import { accessOf } from '../platform/archive/archive-access.ts';
import { openForSending } from '../platform/archive/open-archive.ts';
import { ageFileOf } from '../platform/config/age-file.ts';
import { hostFiles } from '../platform/config/cluster-files.ts';
import { MoveFinisher } from '../transfer/move-finisher.ts';
import { AuditLog } from './audit/audit-log.ts';
import type { CommandContextOptions, CommandContexts } from './commands/command-context.ts';
import { HostCredentials } from './credentials/host-credentials.ts';
import { DescriptionArchiver } from './description/description-archiver.ts';
import { HostDescriptions } from './description/host-descriptions.ts';
import type { HostList } from './host-config/host-list.ts';
import { learnHosts } from './host-config/host-list-watch.ts';
import { InternetTasks } from './internet/internet-tasks.ts';
import type { MailboxMoves } from './jobs/mailbox-moves.ts';
import { OrganisationSync } from './organisation/organisation-sync.ts';
import { referenceMigrator } from './organisation/reference-migrator.ts';
import { CopyMaker } from './placement/copy-maker.ts';
import { nodeArrival } from './placement/node-arrival.ts';
import { RecordKeeper } from './report/record-keeper.ts';
import { type ReportTasksOptions, reportTasks } from './report/report-tasks.ts';
import { otherCommandHosts, takesCommands } from './security/host-callers.ts';
import type { HostFrontEnds } from './supervision/host-front-ends.ts';
import { openHostRecords } from './tracking/host-records.ts';
import { upgradeFinisher } from './upgrade/upgrade-finisher.ts';

type Options = Pick<
  CommandContextOptions,
  'config' | 'dataFolder' | 'register' | 'links' | 'settings' | 'clock' | 'logger'
> & {
  readonly contexts: CommandContexts;
  readonly mailboxMoves: MailboxMoves;
  readonly hostList: HostList;
  readonly frontEnds: HostFrontEnds;
  readonly onKeysChanged: () => void;
};

export type BackgroundTasks = ReturnType<typeof openBackgroundTasks>;

/** The caller starts the periodic tasks, since the host's roles determine which of them run. */
export function openBackgroundTasks(options: Options) {
  const { config, dataFolder, links, contexts } = options;
  const common = { ...options, host: config.host, ask: contexts.askInBackground, context: contexts.forBackground };
  const organisation = new OrganisationSync({ ...common, changeRegister: contexts.changeRegister });
  const arrivals = new MoveFinisher(common);
  const references = referenceMigrator(common);
  const upgrade = upgradeFinisher(common);
  const internet = new InternetTasks(common);
  const description = new DescriptionArchiver({
    ...options,
    hosts: new HostDescriptions(options),
    ageFile: ageFileOf(`${dataFolder}/descriptions`),
    open: (to) => openForSending(accessOf(to, dataFolder)),
  });
  const audit = new AuditLog({
    ...options,
    folder: hostFiles.audit(dataFolder),
    others: () => otherCommandHosts(config),
    ask: (host, method, request) => links.ask(host, method, request),
  });
  const report = new RecordKeeper({
    ...common,
    others: () => otherCommandHosts(config),
    ask: (host, request) => links.ask(host, exchangeRecords, request),
  });
  const send: ReportTasksOptions['send'] = (to, text) => options.frontEnds.mailReport(to, text);
  const reportWork = takesCommands(config) ? reportTasks({ ...common, keeper: report, send }) : [];
  const records = openHostRecords(options);
  const copyMaker = new CopyMaker(common);
  const ownPlace = nodeArrival(common);
  const credentials = new HostCredentials({
    ...options,
    ask: (host, method, request) => contexts.forBackground().askHost(host, method, request),
    peekRegister: contexts.peekRegister,
    changeRegister: contexts.changeRegister,
    onChanged: options.onKeysChanged,
    learnHosts: () => learnHosts(options),
  });
  /** Called for each read of the register. */
  const seen = (document: RegisterDocument): void => {
    contexts.seen(document);
    void organisation.seen(document);
    description.seen(document);
    void arrivals.seen(document);
    void references.seen(document);
    copyMaker.seen(document);
    records.seen(document);
    void ownPlace.seen(document);
    for (const task of reportWork) void task.seen(document);
  };
  return {
    organisation,
    arrivals,
    internet,
    description,
    audit,
    records,
    report,
    copyMaker,
    credentials,
    upgrade,
    seen,
  };
}
