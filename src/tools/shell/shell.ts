/**
 * `bin/holdfast <Cmdlet> …`: parses one command, prompts if necessary, sends it to the cluster and prints the result.
 * Syntax, abbreviations and help are handled here, and the host checks the rest. Get-Command and Get-Help run locally.
 */
import { createInterface } from 'node:readline/promises';
import type { Command, Row } from '../../admin/command.ts';
import { helpText } from '../../admin/help/help.ts';
import { nearestNames } from '../../admin/help/nearest-names.ts';
import { type ParsedArguments, parseArguments } from '../../admin/parameters/arguments.ts';
import { type ParameterInfo, parametersOf } from '../../admin/parameters/parameters.ts';
import { type AdminResponse, executeLocally, registry } from '../../admin/registry.ts';
import { Problem } from '../../base/problem.ts';
import { REPLACEMENT_COMMAND } from '../../cluster/credentials/replacement.ts';
import { nearestDataFolder } from '../../platform/config/default-data-folder.ts';
import { AdminClient, findCluster } from './admin-client.ts';
import { subCommands } from './command-line.ts';
import { fileParameter } from './file-parameter.ts';
import { escapeControl, formatResponse, formatText } from './format.ts';

/** These must work when the only folder admin was on a stolen machine. */
const RECOVERY_COMMANDS = ['Remove-ClusterNode', REPLACEMENT_COMMAND];

export interface ShellStreams {
  readonly out: (text: string) => void;
  readonly error: (text: string) => void;
  /** Prompts for yes or no. Undefined without a terminal. */
  readonly ask: ((request: string) => Promise<boolean>) | undefined;
  /** Reads secrets from the terminal or from a pipe. */
  readonly secrets: (names: readonly string[]) => Promise<readonly string[]>;
}

/** Runs `words[0]` with the rest. Resolves with the exit code. Problems are thrown; the caller prints them. */
export async function runShell(words: readonly string[], streams: ShellStreams): Promise<0 | 1> {
  const { command, given: typed } = readWords(words);
  const given = typed.help ? typed : withFiles(command, typed);
  const rows = given.help ? streams.out(helpText(command)) : await runGiven(command, given, streams);
  return command.isFailure?.(given.parameters, rows ?? []) === true ? 1 : 0;
}

/** Problem('CommandUnknown' | 'ArgumentInvalid') */
export function readWords(words: readonly string[]): { readonly command: Command; readonly given: ParsedArguments } {
  const command = findCommand(words[0] ?? '');
  return { command, given: parseArguments(command, words.slice(1)) };
}

/** Whether the command needs more from the user's side: a confirmation, a password or files. */
export function wantsTerminal(command: Command, given: ParsedArguments, isAtTerminal: boolean): boolean {
  const { change } = command;
  const mayAsk = given.confirm === true || (isAtTerminal && (change?.asks || change?.consequence !== undefined));
  return (
    mayAsk || given.secrets.length > 0 || filesOf(command, given).length > 0 || command.name === REPLACEMENT_COMMAND
  );
}

/** Undefined when nothing was done. */
async function runGiven(
  command: Command,
  given: ParsedArguments,
  streams: ShellStreams,
): Promise<readonly Row[] | undefined> {
  for (const warning of given.warnings) streams.error(`Warning: ${warning}\n`);
  if (await declined(command, given, streams)) return nothingDone(streams);
  const accepted = await withConsequence(command, given, streams);
  if (accepted === undefined) return nothingDone(streams);
  const response = await sendWithKey(command, await withSecrets(accepted, streams), streams);
  if (command.isQuiet?.(given.parameters) === true) streams.error(printQuietly(command, given, response));
  else streams.out(print(command, given, response));
  return response.rows;
}

function nothingDone(streams: ShellStreams): undefined {
  streams.error('Nothing was done.\n');
}

/** Also suggests subcommands, such as `demo`, for a mistyped name. */
function findCommand(name: string): Command {
  const near = name.includes('-') ? undefined : nearestNames(name, subCommands, 1)[0];
  if (near === undefined) return registry.find(name);
  throw new Problem(
    'CommandUnknown',
    `Cannot run ${JSON.stringify(name)}: there is no such command. Did you mean ${near}?`,
  );
}

/** Prints nothing without rows, in every format, because cron mails any output. */
export function printQuietly(command: Command, given: ParsedArguments, response: AdminResponse): string {
  return response.rows.length === 0 ? '' : print(command, given, response);
}

function print(command: Command, given: ParsedArguments, response: AdminResponse): string {
  if (command.name === 'Get-Help' && given.format === undefined) {
    return response.rows.map((row) => helpText(registry.find(String(row['Name'])))).join('\n');
  }
  const column = given.format === undefined ? command.textColumn?.(given.parameters) : undefined;
  if (column !== undefined) return formatText(response.rows, column);
  return formatResponse(command, response, given.format ?? command.defaultFormat);
}

async function sendWithKey(command: Command, given: ParsedArguments, streams: ShellStreams): Promise<AdminResponse> {
  const { parameters } = given;
  const key = filesOf(command, given).find(({ isKeyFile }) => isKeyFile);
  if (key === undefined) return await send(command, given, streams);
  const { withKeyFile } = await import('./key-file-parameter.ts');
  const isTrial = parameters['WhatIf'] === true;
  return await withKeyFile({ path: String(parameters[key.name]), isTrial, tell: streams.error }, (text) =>
    send(command, { ...given, parameters: { ...parameters, [key.name]: text } }, streams),
  );
}

async function send(command: Command, given: ParsedArguments, streams: ShellStreams): Promise<AdminResponse> {
  const request = { command: command.name, parameters: { ...given.parameters } };
  if (!command.needsCluster) return await executeLocally(request);
  const folder = given.data ?? nearestDataFolder();
  const report = (line: string): void => streams.error(`${escapeControl(line)}\n`);
  if (command.name === REPLACEMENT_COMMAND && given.parameters['WhatIf'] !== true)
    return await (await import('./update-credentials.ts')).updateCredentials(folder, request, report);
  const access = findCluster(folder, { mayUseHost: RECOVERY_COMMANDS.includes(command.name) });
  return await new AdminClient(access, report).run(request);
}

/**
 * Asks for confirmation at a terminal. A script cannot respond and is not asked, and fails only if it gives -Confirm.
 */
async function declined(command: Command, given: ParsedArguments, streams: ShellStreams): Promise<boolean> {
  const { change } = command;
  const { WhatIf: whatIf, Force: force } = given.parameters;
  if (change === undefined || whatIf === true || force === true) return false;
  const asks = change.asks && (change.asksOnlyWith === undefined || Boolean(given.parameters[change.asksOnlyWith]));
  const wanted = given.confirm ?? (asks && streams.ask !== undefined);
  if (!wanted) return false;
  if (streams.ask === undefined) {
    throw new Problem('CannotAsk', `Cannot run ${command.name}: -Confirm needs a terminal. Leave it out.`);
  }
  const parameters = command.parameters.safeParse(given.parameters);
  if (!parameters.success) return false; // the host will say what is wrong
  return !(await streams.ask(`${escapeControl(change.describe(parameters.data))}? [y/N] `));
}

/**
 * The second prompt, for a command that may lose data. A run with -WhatIf tells what would be lost, and yes means
 * -Force. Returns the arguments with which to continue, or undefined after a no.
 */
async function withConsequence(
  command: Command,
  given: ParsedArguments,
  streams: ShellStreams,
): Promise<ParsedArguments | undefined> {
  const { parameters } = given;
  const isSettled = parameters['WhatIf'] === true || parameters['Force'] === true || given.confirm === false;
  if (command.change?.consequence === undefined || isSettled || streams.ask === undefined) return given;
  const { whatIf } = await send(command, { ...given, parameters: { ...parameters, WhatIf: true } }, streams);
  const request = `${escapeControl(whatIf ?? '')}. Are you sure? [y/N] `;
  return (await streams.ask(request)) ? { ...given, parameters: { ...parameters, Force: true } } : undefined;
}

function filesOf(command: Command, given: ParsedArguments): readonly ParameterInfo[] {
  return parametersOf(command).filter(({ name, isFile }) => isFile && name in given.parameters);
}

/** Replaces file names by the files' texts. A key file is read or created later, after all prompts. */
function withFiles(command: Command, given: ParsedArguments): ParsedArguments {
  const texts = filesOf(command, given)
    .filter(({ isKeyFile }) => !isKeyFile)
    .map(({ name, isPicture }) => [name, fileParameter(name, String(given.parameters[name]), isPicture)]);
  return texts.length === 0 ? given : { ...given, parameters: { ...given.parameters, ...Object.fromEntries(texts) } };
}

/** Reads the secret parameters that were named without a value, except under -WhatIf. */
async function withSecrets(given: ParsedArguments, streams: ShellStreams): Promise<ParsedArguments> {
  if (given.parameters['WhatIf'] === true) return given;
  const values = given.secrets.length === 0 ? [] : await streams.secrets(given.secrets);
  const secrets = given.secrets.map((name, index) => [name, values[index]]);
  return { ...given, parameters: { ...given.parameters, ...Object.fromEntries(secrets) } };
}

/** Anything but y or yes means no. */
export async function askOnTerminal(request: string): Promise<boolean> {
  const terminal = createInterface({ input: process.stdin, output: process.stderr });
  try {
    return /^\s*y(es)?\s*$/i.test(await terminal.question(request));
  } finally {
    terminal.close();
  }
}
