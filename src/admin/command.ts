/**
 * What a command is: one value that says everything about it. The shell, the help text, the HTTP API and its OpenAPI
 * document are derived from it, so that none of them can say something else.
 */
import { z } from 'zod';
import type { AdminContext } from './context.ts';

/**
 * Roles as in the reference, 2.9: reading is for everybody who may look, the rest is for the server's administrators.
 */
export const permissions = ['View-Only Administrator', 'Recipient Administrator', 'Server Administrator'] as const;
export type Permission = (typeof permissions)[number];

export type ColumnType = 'text' | 'number' | 'boolean' | 'time' | 'list';

/** One property of the objects that a command returns. Times are ISO 8601 strings in UTC, or null. */
export interface Column {
  readonly name: string;
  readonly type: ColumnType;
  readonly description: string;
}

export type Value = string | number | boolean | null | readonly string[];
export type Row = Readonly<Record<string, Value>>;

/** What the shell prints when nobody says -Format. */
export type Format = 'Table' | 'List' | 'Json' | 'Csv';

export interface Example {
  readonly line: string;
  readonly what: string;
}

export interface Change {
  /** Whether a person at a terminal is asked before, as the reference has it for what interrupts or deletes. */
  readonly asks: boolean;
  /** What would be done, for -WhatIf and for the question; `Suspend replication of mbx01\First Storage Group`. */
  readonly describe: (parameters: Readonly<Record<string, unknown>>) => string;
  /**
   * What may be lost or would be moved, from the facts of this moment: said by -WhatIf, and asked about in a second
   * question. Only for commands that take -Force, which a yes stands for.
   */
  readonly consequence:
    | ((context: AdminContext, parameters: Readonly<Record<string, unknown>>) => Promise<string>)
    | undefined;
}

/** As a command's file declares it. */
interface ChangeDeclaration<P> {
  readonly asks: boolean;
  readonly describe: (parameters: P) => string;
  readonly consequence?: (context: AdminContext, parameters: P) => Promise<string>;
}

/**
 * How a command is kept to the domains of an administrator who is bound to some (confinement/confinement.ts).
 * `domains`: it is shown a cluster that has no others. `caller`: it concerns his own account alone.
 */
export type Confinement = 'domains' | 'caller';

export type ParameterShape = z.ZodObject<z.ZodRawShape>;

interface CommandBasics {
  readonly name: string;
  readonly synopsis: string;
  readonly description: string;
  readonly permission: Permission;
  /** Names the use that these parameters ask for, if only a Server Administrator may do that. */
  readonly serverOnlyUse?: (parameters: Readonly<Record<string, unknown>>) => string | undefined;
  /** Absent: it is closed to administrators who are bound to domains. */
  readonly confinedTo?: Confinement;
  /** Optional parameters that are closed to them all the same. */
  readonly unboundOnly?: readonly string[];
  /** Runs before the handler, with the whole cluster even for such an administrator. It must show him nothing. */
  readonly prepare?: (whole: AdminContext) => Promise<void>;
  readonly examples: readonly Example[];
  /** The column that a shell prints alone and without a heading, as the lines of a file, unless -Format is given. */
  readonly textColumn?: (parameters: Readonly<Record<string, unknown>>) => string | undefined;
}

export interface Command extends CommandBasics {
  readonly parameters: ParameterShape;
  /** Parameters that may be given without their name, in this order. */
  readonly positional: readonly string[];
  /** Other names of a parameter, for those who know them from Exchange. */
  readonly aliases: Readonly<Record<string, string>>;
  /** Set for commands that change something; they take -WhatIf and -Confirm. */
  readonly change: Change | undefined;
  readonly columns: readonly Column[];
  /** Names of the columns of the default table, in order. */
  readonly table: readonly string[];
  readonly defaultFormat: Format;
  /** False for what the shell answers by itself. */
  readonly needsCluster: boolean;
  /** Whether these objects, of a command that could run, are a failure for the shell's exit code. */
  readonly isFailure: ((parameters: Readonly<Record<string, unknown>>, rows: readonly Row[]) => boolean) | undefined;
  /** Whether a shell leaves standard output empty, and prints objects, if there are any, on standard error. */
  readonly isQuiet: ((parameters: Readonly<Record<string, unknown>>) => boolean) | undefined;
  readonly handler: (
    context: AdminContext,
    parameters: Readonly<Record<string, unknown>>,
    catalog: Catalog,
    role: Permission,
  ) => Promise<readonly Row[]>;
}

/** The commands as a command sees them. */
export interface Catalog {
  readonly commands: readonly Command[];
  /** Problem('CommandUnknown') with the nearest names. */
  find(name: string): Command;
}

/** A command as its file declares it: the parameters' types reach the handler, the rest has defaults. */
export interface CommandDeclaration<Shape extends z.ZodRawShape> extends CommandBasics {
  /** Called when it is needed: to make the schemas of all commands takes longer than a command. */
  readonly parameters?: () => z.ZodObject<Shape>;
  /** Absent: Identity, if it has one. */
  readonly positional?: readonly (keyof Shape & string)[];
  readonly aliases?: Readonly<Record<string, keyof Shape & string>>;
  readonly change?: ChangeDeclaration<z.output<z.ZodObject<Shape>>>;
  /** Absent: it returns no objects. */
  readonly columns?: readonly Column[];
  /** Absent: all of them. */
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

/**
 * Forgets the exact type of the parameters, once, here: the registry hands a handler only what the command's own schema
 * has parsed.
 */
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
  { asks, describe, consequence }: ChangeDeclaration<P>,
  typed: (values: Readonly<Record<string, unknown>>) => P,
): Change {
  return {
    asks,
    describe: (values) => describe(typed(values)),
    consequence: consequence && ((context, values) => consequence(context, typed(values))),
  };
}
