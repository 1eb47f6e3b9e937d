/** The console's API client. It sends the token or the session to the host that served the page. */

import type { FailoverSummary } from '../../admin/cluster/failover-summaries.ts';
import type { Row } from '../../admin/command.ts';
import type { ClusterOverview } from '../../admin/monitoring/cluster-overview.ts';
import type { HistoryPoint, Period } from '../../admin/monitoring/history.ts';
import type { Permission } from '../../admin/permissions.ts';
import { TextUnreadable } from '../../base/text/file-text.ts';
import { EventTooLong, type ServerEvent } from '../parts/event-reader.ts';
import { ask, eventsOf, Refusal, type Request, withIdleTimeout } from '../parts/request.ts';

/** The host sends a heartbeat every five seconds while it is watched, and every ten seconds during a long command. */
const SILENCE_MS = { watching: 10_000, command: 30_000 };

export interface Property {
  readonly type?: string;
  /** `password`, or `file` for the text of a file. */
  readonly format?: string;
  readonly enum?: readonly string[];
  readonly default?: unknown;
  readonly description?: string;
}

/** As GET /api/v1/commands describes it. */
export interface Command {
  readonly name: string;
  readonly synopsis: string;
  readonly description: string;
  readonly permission: Permission;
  readonly changes: boolean;
  readonly parameters: {
    readonly properties: Readonly<Record<string, Property>>;
    readonly required?: readonly string[];
  };
  readonly columns: readonly { readonly name: string; readonly type: string; readonly description: string }[];
  readonly table: readonly string[];
}

export interface CommandResult {
  readonly rows: readonly Row[];
  readonly whatIf?: string;
  readonly warnings?: readonly string[];
}

interface RunOptions {
  /** Receives the command's progress lines. */
  readonly onProgress?: (line: string) => void;
  readonly signal?: AbortSignal;
  /** Queries with the same id share one read of the cluster's register. */
  readonly pageLoad?: string | undefined;
}

/** The logged-in administrator. `name` is null for the cluster token. */
export interface Account {
  readonly name: string | null;
  readonly permission: Permission;
  /** The domains to which the role is bound. If absent, it applies to the whole cluster. */
  readonly domains?: readonly string[];
  readonly keys: readonly { readonly title: string; readonly site: string; readonly addedMs: number }[];
}

interface KeyChallenge {
  readonly ticket: string;
  readonly options: object;
}

type Entered = { readonly name: string; readonly session: string };

export async function logIn(typed: { name: string; password: string }): Promise<Entered | KeyChallenge> {
  return (await (await ask('POST', '/api/v1/session', { body: typed })).json()) as Entered | KeyChallenge;
}

export async function answerKey(ticket: string, response: object): Promise<Entered> {
  return (await (await ask('POST', '/api/v1/session/key', { body: { ticket, response } })).json()) as Entered;
}

export class Server {
  readonly #token: string;
  readonly #onLoggedOut: () => void;

  /** `onLoggedOut` is called if the server rejects the token. */
  constructor(token: string, onLoggedOut: () => void) {
    this.#token = token;
    this.#onLoggedOut = onLoggedOut;
  }

  async commands(): Promise<readonly Command[]> {
    return (await (await this.#ask('/api/v1/commands')).json()) as Command[];
  }

  async history(period: Period): Promise<readonly HistoryPoint[]> {
    return (await (await this.#ask(`/api/v1/history/${period}`)).json()) as HistoryPoint[];
  }

  async takeOvers(): Promise<readonly FailoverSummary[]> {
    return (await (await this.#ask('/api/v1/takeovers')).json()) as FailoverSummary[];
  }

  async run(
    command: string,
    parameters: Readonly<Record<string, unknown>>,
    { onProgress, signal, pageLoad }: RunOptions = {},
  ): Promise<CommandResult> {
    const headers = pageLoad === undefined ? {} : { 'holdfast-page-load': pageLoad };
    const request = { method: 'POST', body: parameters, headers, accept: 'text/event-stream' };
    return await withIdleTimeout({ signal, idleMs: SILENCE_MS.command }, async (ending, onData) => {
      const response = await this.#ask(`/api/v1/commands/${command}`, { ...request, signal: ending });
      return await resultIn(eventsOf(response, onData), onProgress);
    });
  }

  async account(): Promise<Account> {
    return (await (await this.#ask('/api/v1/session')).json()) as Account;
  }

  async newKey(): Promise<KeyChallenge> {
    return (await (await this.#ask('/api/v1/session/new-key', { method: 'POST', body: {} })).json()) as KeyChallenge;
  }

  async addKey(made: { ticket: string; title: string; response: object }): Promise<void> {
    await this.#ask('/api/v1/session/new-key', { method: 'PUT', body: made });
  }

  async logOut(): Promise<void> {
    await this.#ask('/api/v1/session', { method: 'DELETE' });
  }

  /** Calls `onPicture` for each update until the connection ends or `signal` aborts, and then resolves or rejects. */
  async watch(onPicture: (picture: ClusterOverview) => void, signal: AbortSignal): Promise<void> {
    await withIdleTimeout({ signal, idleMs: SILENCE_MS.watching }, async (ending, onData) => {
      for await (const { kind, data } of eventsOf(await this.#ask('/api/v1/events', { signal: ending }), onData)) {
        const said = JSON.parse(data) as ClusterOverview | { message: string };
        if (kind === 'picture') onPicture(said as ClusterOverview);
        else if ('message' in said) throw new Refusal(503, said.message);
      }
    });
  }

  async #ask(path: string, { method = 'GET', ...request }: Request & { method?: string } = {}): Promise<Response> {
    try {
      return await ask(method, path, { ...request, secret: this.#token });
    } catch (error) {
      if (error instanceof Refusal && error.status === 401) this.#onLoggedOut();
      throw error;
    }
  }
}

async function resultIn(
  events: AsyncIterable<ServerEvent>,
  onProgress?: (line: string) => void,
): Promise<CommandResult> {
  try {
    for await (const { kind, data } of events) {
      if (kind === 'answer') return JSON.parse(data) as CommandResult;
      if (kind === 'progress') onProgress?.((JSON.parse(data) as { line: string }).line);
      else if (kind === 'refusal') {
        const { status, error } = JSON.parse(data) as { status: number; error: { message: string } };
        throw new Refusal(status, error.message);
      }
    }
  } catch (error) {
    if (error instanceof Refusal) throw error;
    if (error instanceof EventTooLong)
      throw new Refusal(
        500,
        'The command completed, but its output is too large for the console. Run it in the shell.',
      );
  }
  throw new Refusal(
    503,
    'The connection to the host was lost. The command may still be running or may have completed. Check before you retry.',
  );
}

/** A message for the user. If the host is down, `fetch` throws an error that says little. */
export function errorMessageOf(error: unknown): string {
  if (error instanceof Refusal) return error.message;
  if (error instanceof TextUnreadable) return `Cannot read the file: ${error.message}.`;
  return 'This host is not responding. Open the console on another host to continue.';
}
