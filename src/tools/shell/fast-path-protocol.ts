/**
 * The fast path. On a machine where a host runs, the shell need not load the whole program: it sends its words to the
 * service over a socket in the data folder, and prints what comes back. That saves loading the commands' schemas, TLS
 * and the search for the hosts, which are two thirds of a command's time.
 *
 * Both sides send lines of JSON: the service's greeting, the shell's request, then the output. An empty line is a
 * heartbeat from the service.
 */
import type { Column, Format } from '../../admin/command.ts';
import { hostFiles } from '../../platform/config/cluster-files.ts';

/**
 * A digest of all sources, set by scripts/build.mjs and undefined when they run directly. A service of another build
 * may have other commands or parameters, so the shell reaches it over the cluster port.
 */
export const ownBuild = process.env['HOLDFAST_BUILD'];

export interface Greeting {
  readonly build: string;
  /** `fastPathLimits.silenceMs`, scaled for slow machines. */
  readonly silenceMs?: number;
}

export interface FastPathRequest {
  readonly words: readonly string[];
  /** The value of --data as the shell has guessed it. The service compares it with the parsed words. */
  readonly data: string | null;
  /** The token of the HTTP interface, which allows every command. */
  readonly token: string;
  /** Whether the shell could prompt the user. */
  readonly isAtTerminal: boolean;
  /** The login name. */
  readonly user: string;
}

export type FastPathOutput =
  | { readonly type: 'out' | 'error'; readonly text: string }
  /** From this message on, the command may have taken effect. */
  | { readonly type: 'begins'; readonly command: string; readonly withinMs: number }
  /** The next line is an AdminResponse, to be printed in this layout. */
  | {
      readonly type: 'answer';
      readonly columns: readonly Column[];
      readonly table: readonly string[];
      readonly format: Format;
    }
  | { readonly type: 'ends'; readonly code: 0 | 1 }
  /** Nothing was done: the command needs a prompt, a file or a secret, or the token is wrong. */
  | { readonly type: 'declines' };

export const fastPathLimits = {
  /** The maximum size of a request. */
  typedBytes: 512 * 1024,
  connections: 64,
  /** Linux silently truncates a socket path after 107 bytes, and macOS after 103. */
  pathBytes: 103,
  /** How long after connecting each side waits for the other's first line. */
  greetingMs: 1_500,
  heartbeatMs: 1_000,
  silenceMs: 4_000,
} as const;

/** Undefined if the path would be too long. */
export function fastPathSocket(dataFolder: string): string | undefined {
  const path = hostFiles.commands(dataFolder);
  return Buffer.byteLength(path) > fastPathLimits.pathBytes ? undefined : path;
}

/** Calls `onLine` for each complete line, without its line feed. Lines may be long, so no byte is scanned twice. */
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
