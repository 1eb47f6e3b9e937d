/**
 * A command on a machine where a host runs need not load the program a second time: the service has it in memory. The
 * words go to it over a socket in its data folder, and what is to be printed comes back. That saves the schemas of all
 * commands, TLS and the search for the hosts: two thirds of the time that a command takes.
 *
 * Each side sends lines of JSON. The service greets, the command says its words, then come answers until the last one.
 * An empty line says that the service still works on it.
 */
import type { Column, Format } from '../../admin/command.ts';
import { hostFiles } from '../../platform/config/cluster-files.ts';

/**
 * Made by scripts/build.mjs from all sources. A service of another build has other commands, or other words for them:
 * it is asked as another machine is. Sources that run as they are have none.
 */
export const ownBuild = process.env['HOLDFAST_BUILD'];

export interface Greeting {
  readonly build: string;
}

export interface FastPathRequest {
  readonly words: readonly string[];
  /** The value of --data, as far as it could be seen; the service reads the words properly. */
  readonly data: string | null;
  /** Of the HTTP interface: whoever has it may give every command. */
  readonly token: string;
  /** Whether somebody could be asked. */
  readonly isAtTerminal: boolean;
  /** The login name. */
  readonly user: string;
}

export type FastPathOutput =
  | { readonly type: 'out' | 'error'; readonly text: string }
  /** From here on it may have been done. */
  | { readonly type: 'begins'; readonly command: string; readonly withinMs: number }
  /** The next line is an AdminResponse, to be printed so. */
  | {
      readonly type: 'answer';
      readonly columns: readonly Column[];
      readonly table: readonly string[];
      readonly format: Format;
    }
  | { readonly type: 'ends'; readonly code: 0 | 1 }
  /** Nothing was done: it wants a person, a file or a secret, or the token is wrong. */
  | { readonly type: 'declines' };

export const fastPathLimits = {
  /** Of the words of a command line. */
  typedBytes: 512 * 1024,
  connections: 64,
  /** Of the socket's path: Linux cuts a longer one than 107 off without a word, macOS one than 103. */
  pathBytes: 103,
  /** From the connection to the words, and from the connection to the greeting. */
  greetingMs: 1_500,
  heartbeatMs: 1_000,
  silenceMs: 4_000,
} as const;

/** Where a host's service listens; undefined: its folder lies too deep. */
export function fastPathSocket(dataFolder: string): string | undefined {
  const path = hostFiles.commands(dataFolder);
  return Buffer.byteLength(path) > fastPathLimits.pathBytes ? undefined : path;
}

/** Calls `onLine` for each whole line, without its end. Lines may be long: nothing is looked at twice. */
export function splitLines(onLine: (line: string) => void): (chunk: Buffer) => void {
  let parts: Buffer[] = [];
  return (chunk) => {
    let rest = chunk;
    for (let end = rest.indexOf(10); end !== -1; end = rest.indexOf(10)) {
      const line = Buffer.concat([...parts, rest.subarray(0, end)]).toString('utf8');
      parts = [];
      rest = rest.subarray(end + 1);
      onLine(line);
    }
    if (rest.length > 0) parts.push(rest);
  };
}
