/**
 * A command is one declarative value. The shell, the help text, the HTTP API and its OpenAPI document are all derived
 * from it, so they cannot disagree.
 */
import { z } from 'zod';
import type { AdminContext } from './context.ts';
import type { Permission } from './permissions.ts';

export type ColumnType = 'text' | 'number' | 'boolean' | 'time' | 'list';

/** One property of the objects that a command returns. Times are ISO 8601 strings in UTC, or null. */
export interface Column {
  readonly name: string;
  readonly type: ColumnType;
  readonly description: string;
}

export type Value = string | number | boolean | null | readonly string[];
export type Row = Readonly<Record<string, Value>>;

/** An output format of the shell. */
export type Format = 'Table' | 'List' | 'Json' | 'Csv';

export interface Example {
  readonly line: string;
  readonly what: string;
}

export interface Change {
  /** Whether the shell asks for confirmation at a terminal, as Exchange does before it interrupts or deletes. */
  readonly asks: boolean;
  /** If set, it asks only when this switch or parameter is given. */
  readonly asksOnlyWith?: string | undefined;
  /** The text for -WhatIf and the confirmation, such as `Suspend replication of mbx01\First Storage Group`. */
  readonly describe: (parameters: Readonly<Record<string, unknown>>) => string;
  /**
   * Describes what would be lost or moved right now, for -WhatIf and for a second confirmation. Only for commands with
   * -Force, which that confirmation replaces.
   */
  readonly consequence:
    | ((context: AdminContext, parameters: Readonly<Record<string, unknown>>) => Promise<string>)
    | undefined;
}

interface ChangeDeclaration<P> {
  readonly asks: boolean;
  readonly asksOnlyWith?: keyof P & string;
  readonly describe: (parameters: P) => string;
  readonly consequence?: (context: AdminContext, parameters: P) => Promise<string>;
}

/**
 * How a command runs for an administrator who is bound to domains (confinement/confinement.ts). `domains`: it sees only
 * those domains. `caller`: it concerns only the caller's own account.
 */
export type Confinement = 'domains' | 'caller';

export type ParameterShape = z.ZodObject<z.ZodRawShape>;

interface CommandBasics {
  readonly name: string;
  readonly synopsis: string;
  readonly description: string;
  readonly permission: Permission;
  /** Returns a description of the requested action if only a Server Administrator may perform it. */
  readonly serverOnlyUse?: (parameters: Readonly<Record<string, unknown>>) => string | undefined;
  /** If absent, administrators who are bound to domains cannot run the command. */
  readonly confinedTo?: Confinement;
  /** Optional parameters that such administrators may not use. */
  readonly unboundOnly?: readonly string[];
  /** Runs before the handler, always with the unconfined context. It must not reveal anything to the caller. */
  readonly prepare?: (whole: AdminContext) => Promise<unknown>;
  readonly examples: readonly Example[];
  /** The column that the shell prints as plain lines without a heading, unless -Format is given. */
  readonly textColumn?: (parameters: Readonly<Record<string, unknown>>) => string | undefined;
}

export interface Command extends CommandBasics {
  readonly parameters: ParameterShape;
  /** Parameters that may be given without their name, in this order. */
  readonly positional: readonly string[];
  /** Alternative parameter names, as Exchange has them. */
  readonly aliases: Readonly<Record<string, string>>;
  /** Set for commands that change something; they take -WhatIf and -Confirm. */
  readonly change: Change | undefined;
  readonly columns: readonly Column[];
  /** Names of the columns of the default table, in order. */
  readonly table: readonly string[];
  readonly defaultFormat: Format;
  /** False for commands that the shell runs locally. */
  readonly needsCluster: boolean;
  /** Whether the result of a completed command makes the shell exit with a failure code. */
  readonly isFailure: ((parameters: Readonly<Record<string, unknown>>, rows: readonly Row[]) => boolean) | undefined;
  /** Whether the shell keeps standard output empty, and prints any rows on standard error. */
  readonly isQuiet: ((parameters: Readonly<Record<string, unknown>>) => boolean) | undefined;
  readonly handler: (
    context: AdminContext,
    parameters: Readonly<Record<string, unknown>>,
    catalog: Catalog,
    role: Permission,
  ) => Promise<readonly Row[]>;
}

/** The commands that are visible to the caller. */
export interface Catalog {
  readonly commands: readonly Command[];
  /** Problem('CommandUnknown') with the nearest names. */
  find(name: string): Command;
}

/** The input of `declareCommand`. The handler gets typed parameters, and most fields have defaults. */
export interface CommandDeclaration<Shape extends z.ZodRawShape> extends CommandBasics {
  /** Lazy, because building all schemas takes longer than running a command. Default: no parameters. */
  readonly parameters?: () => z.ZodObject<Shape>;
  /** Default: Identity, if the command has that parameter. */
  readonly positional?: readonly (keyof Shape & string)[];
  readonly aliases?: Readonly<Record<string, keyof Shape & string>>;
  readonly change?: ChangeDeclaration<z.output<z.ZodObject<Shape>>>;
  /** Absent if the command returns no rows. */
  readonly columns?: readonly Column[];
  /** Default: all columns. */
  readonly table?: readonly string[];
  readonly defaultFormat?: Format;
  readonly needsCluster?: boolean;
  readonly isQuiet?: (parameters: Readonly<Record<string, unknown>>) => boolean;
  readonly isFailure?: (parameters: Readonly<Record<string, unknown>>, rows: readonly Row[]) => boolean;
  readonly handler: (
    context: AdminContext,
    parameters: z.output<z.ZodObject<Shape>>,
    catalog: Catalog,
    role: Permission,
  ) => Promise<readonly Row[]> | Promise<void>;
}

/** Erases the parameters' type. The cast is safe: a handler only gets what the command's own schema has parsed. */
export function declareCommand<Shape extends z.ZodRawShape>(declaration: CommandDeclaration<Shape>): Command {
  const { change, handler } = declaration;
  let parameters: ParameterShape | undefined;
  const typed = (values: Readonly<Record<string, unknown>>): z.output<z.ZodObject<Shape>> =>
    values as z.output<z.ZodObject<Shape>>;
  return {
    ...declaration,
    get parameters() {
      parameters ??= (declaration.parameters?.() ?? z.strictObject({})) as unknown as ParameterShape;
      return parameters;
    },
    get positional() {
      return declaration.positional ?? ('Identity' in this.parameters.shape ? ['Identity'] : []);
    },
    columns: declaration.columns ?? [],
    table: declaration.table ?? declaration.columns?.map(({ name }) => name) ?? [],
    aliases: declaration.aliases ?? {},
    defaultFormat: declaration.defaultFormat ?? 'Table',
    needsCluster: declaration.needsCluster ?? true,
    isFailure: declaration.isFailure,
    isQuiet: declaration.isQuiet,
    change: change && untypedChange(change, typed),
    handler: async (context, values, catalog, role) => (await handler(context, typed(values), catalog, role)) ?? [],
  };
}

function untypedChange<P>(
  { asks, asksOnlyWith, describe, consequence }: ChangeDeclaration<P>,
  typed: (values: Readonly<Record<string, unknown>>) => P,
): Change {
  return {
    asks,
    asksOnlyWith,
    describe: (values) => describe(typed(values)),
    consequence: consequence && ((context, values) => consequence(context, typed(values))),
  };
}
