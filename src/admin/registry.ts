/**
 * The one registry of commands. `execute` is the only way in, for the shell as for HTTP: it finds the command, checks
 * the caller's role and domains, validates the parameters by its schema, honours -WhatIf and runs the handler.
 */

import { z } from 'zod';
import { assert } from '../base/assert.ts';
import { Problem } from '../base/problem.ts';
import * as alertCommands from './alerts/commands.ts';
import * as archiveCommands from './archive/commands.ts';
import * as balancingCommands from './balancing/commands.ts';
import * as clusterCommands from './cluster/commands.ts';
import type { Catalog, Command, Row } from './command.ts';
import { commandsFor, contextFor } from './confinement/confinement.ts';
import type { AdminContext, CommandCaller } from './context.ts';
import * as domainCommands from './domains/commands.ts';
import { getCommand } from './help/commands/get-command.ts';
import { getHelp } from './help/commands/get-help.ts';
import { nearestNames } from './help/nearest-names.ts';
import { suggestCommands } from './help/suggest-commands.ts';
import * as internetCommands from './internet/commands.ts';
import * as mailflowCommands from './mailflow/commands.ts';
import { testReplicationHealth } from './monitoring/commands/test-replication-health.ts';
import { parametersOf, trimValues } from './parameters/parameters.ts';
import type { Permission } from './permissions.ts';
import { mustHaveRole } from './permissions.ts';
import * as policyCommands from './policy/commands.ts';
import * as publishingCommands from './publishing/commands.ts';
import * as quarantineCommands from './quarantine/commands.ts';
import * as peopleCommands from './recipients/commands.ts';
import { getMonthlyReport } from './report/get-monthly-report.ts';
import * as ruleCommands from './rules/commands.ts';
import { getMessageTrackingLog } from './search/commands/get-message-tracking-log.ts';
import { searchMailbox } from './search/commands/search-mailbox.ts';
import { noteNamedRecipients } from './security/audited-recipients.ts';
import * as securityCommands from './security/commands.ts';
import * as storageCommands from './storage/commands.ts';
import * as transportRuleCommands from './transport-rules/commands.ts';
import { isUnanswered, withNextStep } from './unreachable-errors.ts';
import * as upgradeCommands from './upgrade/commands.ts';

const MAX_NAME_CHARACTERS = 80;

/** A request from the RPC method `admin`, or from the path and body of an HTTP request. */
export const adminRequestSchema = z.strictObject({
  command: z.string().max(100),
  parameters: z.record(z.string(), z.unknown()),
});
export type AdminRequest = z.infer<typeof adminRequestSchema>;

export interface AdminResponse {
  readonly rows: readonly Row[];
  /** With -WhatIf: what would have been done. */
  readonly whatIf?: string;
  /** Absent if there are none (warnings.ts). */
  readonly warnings?: readonly string[];
}

class Registry implements Catalog {
  readonly commands: readonly Command[];
  readonly #byName: ReadonlyMap<string, Command>;

  constructor(commands: readonly Command[]) {
    this.commands = commands.toSorted((left, right) => (left.name < right.name ? -1 : 1));
    this.#byName = new Map(commands.map((command) => [command.name.toLowerCase(), command]));
  }

  find(name: string): Command {
    const command = this.#byName.get(name.toLowerCase());
    if (command !== undefined) return command;
    const near = suggestCommands(
      name.slice(0, MAX_NAME_CHARACTERS),
      this.commands.map((each) => each.name),
    );
    const next = near.length > 0 ? `Did you mean ${near.join(' or ')}?` : 'Get-Command lists all.';
    throw new Problem(
      'CommandUnknown',
      `Cannot run ${JSON.stringify(name.slice(0, MAX_NAME_CHARACTERS))}: there is no such command. ${next}`,
    );
  }
}

export const registry: Catalog = new Registry([
  ...Object.values(peopleCommands),
  ...Object.values(ruleCommands),
  ...Object.values(domainCommands),
  ...Object.values(internetCommands),
  ...Object.values(mailflowCommands),
  ...Object.values<Command>(transportRuleCommands),
  ...Object.values<Command>(publishingCommands),
  ...Object.values<Command>(quarantineCommands),
  ...Object.values(policyCommands),
  ...Object.values(storageCommands),
  ...Object.values(archiveCommands),
  ...Object.values(clusterCommands),
  ...Object.values(upgradeCommands),
  ...Object.values(balancingCommands),
  ...Object.values(securityCommands),
  ...Object.values(alertCommands),
  getMonthlyReport,
  getCommand,
  getHelp,
  getMessageTrackingLog,
  searchMailbox,
  testReplicationHealth,
]);

/** The commands that are visible to the caller. */
export function catalogFor(caller: CommandCaller): Catalog {
  return caller.domains === undefined ? registry : new Registry(commandsFor(caller, registry.commands));
}

/**
 * Runs one command. `whole` is the unconfined context, and `held` is the caller's role. Problem('RequestInvalid' |
 * 'CommandUnknown' | 'PermissionDenied' | 'ParameterInvalid'), or whatever the handler throws.
 */
export async function execute(whole: AdminContext, request: unknown, held: Permission): Promise<AdminResponse> {
  const { name, values } = readRequest(request);
  const command = registry.find(name);
  const context = contextFor(whole, command, Object.keys(values));
  mustHaveRole(command.permission, held, `Cannot run ${command.name}`);
  const { whatIf, ...given } = takeWhatIf(command, values);
  const parameters = validate(command, given.values);
  const serverOnlyUse = command.serverOnlyUse?.(parameters);
  if (serverOnlyUse !== undefined) mustHaveRole('Server Administrator', held, `Cannot ${serverOnlyUse}`);
  if (whatIf) return { rows: [], whatIf: await whatWouldBeDone(context, command, parameters) };
  try {
    await command.prepare?.(whole);
    if (command.change && whole.noteRecipient) await noteNamedRecipients(context, parameters);
    const rows = await command.handler(context, parameters, catalogFor(whole.caller), held);
    for (const { Guid: guid } of rows) if (typeof guid === 'string') whole.noteRecipient?.(guid);
    return { rows };
  } catch (error) {
    throw isUnanswered(error) ? withNextStep(error, command.change !== undefined) : error;
  }
}

async function whatWouldBeDone(
  context: AdminContext,
  command: Command,
  parameters: Readonly<Record<string, unknown>>,
): Promise<string> {
  const done = command.change?.describe(parameters) ?? '';
  const consequence = await command.change?.consequence?.(context, parameters);
  return consequence === undefined ? done : `${done}: ${consequence}`;
}

/** Runs a command that needs no cluster. Such commands read only the caller from the context. */
export async function executeLocally(request: AdminRequest): Promise<AdminResponse> {
  assert(!registry.find(request.command).needsCluster, `${request.command} needs a cluster`);
  return await execute({ caller: { name: null } } as AdminContext, request, 'View-Only Administrator');
}

function readRequest(request: unknown): { name: string; values: Record<string, unknown> } {
  const result = adminRequestSchema.safeParse(request);
  if (result.success) return { name: result.data.command, values: result.data.parameters };
  throw new Problem('RequestInvalid', `Cannot run a command: ${z.prettifyError(result.error).split('\n')[0]}`);
}

function takeWhatIf(
  command: Command,
  values: Record<string, unknown>,
): { whatIf: boolean; values: Record<string, unknown> } {
  if (command.change === undefined || !Object.hasOwn(values, 'WhatIf')) return { whatIf: false, values };
  const { WhatIf: whatIf, ...rest } = values;
  if (typeof whatIf !== 'boolean') {
    throw new Problem('ParameterInvalid', `Cannot run ${command.name}: -WhatIf is true or false`);
  }
  return { whatIf, values: rest };
}

function validate(command: Command, values: Record<string, unknown>): Record<string, unknown> {
  const result = command.parameters.safeParse(trimValues(command, values));
  if (result.success) return result.data;
  const issue = result.error.issues[0];
  throw new Problem(
    'ParameterInvalid',
    `Cannot run ${command.name}: ${describeIssue(command, issue)}. Get-Help ${command.name} says more.`,
  );
}

function describeIssue(command: Command, issue: z.core.$ZodIssue | undefined): string {
  if (issue === undefined) return 'its parameters are invalid';
  if (issue.code === 'unrecognized_keys') return unknownParameter(command, issue.keys[0] ?? '');
  const name = String(issue.path[0] ?? '');
  const parameter = parametersOf(command).find((each) => each.name === name);
  if (issue.code === 'invalid_type' && issue.input === undefined && parameter?.required) return `-${name} is missing`;
  return `-${name}: ${issue.message}`;
}

function unknownParameter(command: Command, name: string): string {
  const near = nearestNames(
    name,
    parametersOf(command).map((each) => each.name),
    1,
  );
  const hint = near[0] === undefined ? '' : `, perhaps -${near[0]}`;
  return `it has no parameter ${JSON.stringify(name.slice(0, 80))}${hint}`;
}
