/**
 * An administrator may be bound to domains, and then learns nothing of others. Forty commands that each remember to
 * filter would leak by the one that forgets. So there are two gates, and both are shut unless somebody opens them:
 *
 *   1. A command runs for him only if its declaration says `confinedTo`.
 *   2. It then runs in a context that has his domains and no others. Of that context only what stands here exists, and
 *      copies and hosts are asked only what confined-requests.ts lists.
 *
 * A mailbox of another domain is thus not hidden by a command: the command never hears of it, and says what it says of
 * any that is not there.
 */
import type { RegisterDocument } from '../../cluster/register/register-document.ts';
import { canonicalDomain } from '../../mail/address.ts';
import type { Command } from '../command.ts';
import type { AdminContext, CommandCaller, CopyReport } from '../context.ts';
import { notForDomains } from '../hosting/domain-view.ts';
import { askCopyWithin, askHostWithin } from './confined-requests.ts';

/** Those that the caller's binding leaves him, with the parameters that it leaves him. */
export function commandsFor({ domains }: CommandCaller, commands: readonly Command[]): readonly Command[] {
  if (domains === undefined) return commands;
  return commands.filter(({ confinedTo }) => confinedTo !== undefined).map(withoutUnboundOnly);
}

function withoutUnboundOnly(command: Command): Command {
  const { unboundOnly } = command;
  if (unboundOnly === undefined) return command;
  return {
    ...command,
    parameters: command.parameters.omit(Object.fromEntries(unboundOnly.map((name) => [name, true]))),
  };
}

/** In which `command` runs for the caller. `given`: the names of its parameters. Problem('PermissionDenied') */
export function contextFor(context: AdminContext, command: Command, given: readonly string[]): AdminContext {
  const { domains } = context.caller;
  if (domains === undefined) return context;
  if (command.confinedTo === undefined) throw notForDomains(`Cannot run ${command.name}`);
  const closed = given.find((name) => command.unboundOnly?.includes(name));
  if (closed !== undefined) throw notForDomains(`Cannot use -${closed}`);
  return command.confinedTo === 'caller' ? context : confinedContext(context, domains);
}

function confinedContext(whole: AdminContext, domains: readonly string[]): AdminContext {
  const view = { whole, domains };
  const open: Partial<AdminContext> = {
    caller: whole.caller,
    hostName: whole.hostName,
    configuration: whole.configuration,
    acceptedDomains: whole.acceptedDomains.filter((domain) => domains.includes(canonicalDomain(domain))),
    internet: whole.internet,
    register: async () => confinedRegister(await whole.register(), domains),
    hostReports: () => whole.hostReports(),
    copyReports: async () => (await whole.copyReports()).map(confinedReport),
    askActiveCopy: (storageGroup, method, request) => askCopyWithin(view, storageGroup, method, request),
    askHost: (host, method, request) => askHostWithin(view, host, method, request),
    reportProgress: (line) => whole.reportProgress(line),
    noteRecipient: (guid) => whole.noteRecipient?.(guid),
    loginCredential: (password) => whole.loginCredential(password),
  };
  return new Proxy(open, {
    get: (_, name) => {
      if (Object.hasOwn(open, name)) return Reflect.get(open, name);
      throw notForDomains('Cannot go on with the command');
    },
  }) as AdminContext;
}

/** Whether it serves and has room, by which his mailboxes are placed. */
function confinedReport({ storageGroup, host, view, upkeep }: CopyReport): CopyReport {
  const backups = { latestFullMs: null, latestIncrementalMs: null };
  const room = upkeep?.room && { backups, contentIndex: null, room: upkeep.room };
  return { storageGroup, host, view: view && { ...view, failedMessage: null }, logs: null, upkeep: room ?? null };
}

/** Where mailboxes are and how they may be changed, without administrators, addresses or other domains. */
function confinedRegister(document: RegisterDocument, domains: readonly string[]): RegisterDocument {
  const { clusterId, version, nodes, storageGroups, formatLevel, organisation, imap, internet } = document;
  const servers = Object.entries(document.clusteredMailboxServers).map(([name, record]) => {
    const { postmaster: _address, postmasterGuid: _guid, ...server } = record;
    return [name, server] as const;
  });
  const limits = Object.entries(document.domainLimits ?? {}).filter(([domain]) => domains.includes(domain));
  const ids = Object.entries(document.domainIds ?? {}).filter(([domain]) => domains.includes(domain));
  return {
    clusterId,
    version,
    nodes,
    storageGroups,
    ...(formatLevel !== undefined && { formatLevel }),
    ...(organisation && { organisation }),
    ...(imap && { imap }),
    internet: { dnsServers: internet?.dnsServers ?? [] },
    clusteredMailboxServers: Object.fromEntries(servers),
    transport: { relayDomains: (document.transport?.relayDomains ?? []).filter((each) => domains.includes(each)) },
    domainLimits: Object.fromEntries(limits),
    domainIds: Object.fromEntries(ids),
  };
}
