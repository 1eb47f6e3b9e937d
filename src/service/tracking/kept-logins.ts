/**
 * The last logins of the whole cluster, on every host that runs commands. The service collects them from its front ends
 * after the fact, and passes all that it learns to its partner. So they travel round the ring, also to a new host.
 */
import { open } from 'node:fs/promises';
import {
  forgetLoginsMethod,
  keepLoginsMethod,
  type LastLogin,
  type LoginAccount,
  lastLoginsMethod,
  latestLogin,
  type RecordedLogin,
  recentLogins,
  recentLoginsMethod,
  recordedLoginSchema,
} from '../../admin/recipients/sign-in/login-methods.ts';
import { Coalescer } from '../../base/async/coalescer.ts';
import { type PeriodicTask, runPeriodically } from '../../base/async/periodic-task.ts';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { ignoreProblem, isMissing, messageOf, Problem } from '../../base/problem.ts';
import { MINUTE_MS } from '../../base/units.ts';
import { decodeBody, handler, type MethodHandler } from '../../base/wire/method.ts';
import { hostFiles } from '../../platform/config/cluster-files.ts';
import { replaceFileOnPool, writeSyncedOnPool } from '../../platform/disk/synced-files.ts';
import { type LoginChanges, type LoginCursor, LoginTable } from '../../processes/common/login-table.ts';
import { type Partners, sendToPartner } from './partners.ts';
import { trackingLimits } from './tracking-files.ts';

const loginLimits = {
  /** From one front end, or to the partner. */
  pagesOfRound: 40,
  linesOfWrite: 500,
  /** The file is rewritten when it has doubled, and has grown by at least this many lines. */
  spareLines: 10_000,
  /** An erasure also covers logins that a fast clock has dated later. */
  clockMarginMs: MINUTE_MS,
};

interface LoginSource {
  /** Undefined if the process does not respond. */
  loginChanges(cursor: LoginCursor | undefined): Promise<LoginChanges | undefined>;
  forgetLogins(erasures: readonly RecordedLogin[]): void;
}

export interface KeptLoginsOptions extends Partners {
  readonly dataFolder: string;
  readonly frontEnds: {
    readonly processes: readonly LoginSource[];
    lastLogins(names: readonly string[]): Promise<readonly (LastLogin | null)[]>;
    recentLogins(account: LoginAccount): Promise<readonly LastLogin[]>;
  };
  readonly clock: Clock;
  readonly logger: Logger;
}

export class KeptLogins {
  readonly #options: KeptLoginsOptions;
  readonly #path: string;
  readonly #table = new LoginTable();
  readonly #collected = new Map<LoginSource, LoginCursor>();
  /** By host: what it has been sent, and the run of its table at that time. */
  readonly #sent = new Map<string, { readonly cursor: LoginCursor | undefined; readonly run: string }>();
  readonly #round = new Coalescer(() => this.#collectAndSend());
  readonly #writer = new Coalescer(() => this.#write());
  #loading: Promise<void> | undefined;
  #unwritten: RecordedLogin[] = [];
  /** How many more lines may be appended. Below zero, the file is rewritten. */
  #spareLines = 0;

  constructor(options: KeptLoginsOptions) {
    this.#options = options;
    this.#path = hostFiles.keptLogins(options.dataFolder);
  }

  get handlers(): readonly MethodHandler<unknown>[] {
    const { frontEnds, clock } = this.#options;
    return [
      handler(lastLoginsMethod, async (names) => {
        const [live] = await Promise.all([frontEnds.lastLogins(names), this.#load()]);
        return this.#table.of(names).map((kept, index) => latestLogin([live[index], kept]));
      }),
      handler(recentLoginsMethod, async (account) => {
        const [live] = await Promise.all([frontEnds.recentLogins(account), this.#load()]);
        return recentLogins([...live, ...this.#table.recent(account)]);
      }),
      handler(keepLoginsMethod, async (logins) => {
        await this.#merge(logins);
        await this.#writer.run();
        return this.#table.run;
      }),
      handler(forgetLoginsMethod, async ({ guid }) => {
        const atMs = Math.floor(clock.wallMs()) + loginLimits.clockMarginMs;
        await this.#merge([{ guid, atMs, address: '', from: '', isErasure: true }]);
        await this.#writer.run();
      }),
    ];
  }

  start(): PeriodicTask {
    const period = { ...this.#options, name: 'last logins', intervalMs: trackingLimits.copyIntervalMs, phaseMs: 0 };
    return runPeriodically(period, () => this.copy());
  }

  /** Sends the latest logins to the partner. */
  copy(): Promise<void> {
    return this.#round.run();
  }

  async #collectAndSend(): Promise<void> {
    await this.#load();
    await Promise.all(this.#options.frontEnds.processes.map((source) => this.#collect(source)));
    await Promise.all([sendToPartner(this.#options, (host) => this.#send(host)), this.#writer.run()]);
  }

  async #collect(source: LoginSource): Promise<void> {
    for (let page = 0; page < loginLimits.pagesOfRound; page++) {
      const changes = await source.loginChanges(this.#collected.get(source));
      if (changes === undefined) return;
      await this.#merge(changes.logins);
      this.#collected.set(source, changes.cursor);
      if (!changes.hasMore) return;
    }
  }

  /** Even an empty page is sent. Its response shows whether the host has restarted, perhaps without its disk. */
  async #send(host: string): Promise<void> {
    for (let page = 0; page < loginLimits.pagesOfRound; page++) {
      const sent = this.#sent.get(host);
      const { logins, cursor, hasMore } = this.#table.changes(sent?.cursor);
      const run = await this.#options.ask(host, keepLoginsMethod, logins);
      const hasRestarted = sent !== undefined && sent.run !== run;
      this.#sent.set(host, { run, cursor: hasRestarted ? undefined : cursor });
      if (!hasMore && !hasRestarted) return;
    }
  }

  async #merge(logins: readonly RecordedLogin[]): Promise<void> {
    await this.#load();
    const added = this.#table.merge(logins);
    this.#unwritten.push(...added);
    const erasures = added.filter(({ isErasure }) => isErasure);
    if (erasures.length > 0) this.#spareLines = -1;
    // A front end that has missed an erasure offers the logins again after its restart.
    for (const { guid = '', atMs, isErasure } of logins) {
      const erasure = this.#table.erasureOf(guid);
      if (!isErasure && erasure !== undefined && atMs <= erasure.atMs) erasures.push(erasure);
    }
    if (erasures.length > 0) for (const source of this.#options.frontEnds.processes) source.forgetLogins(erasures);
  }

  /** What cannot be read comes back from the other hosts. */
  #load(): Promise<void> {
    this.#loading ??= this.#read().catch((error: unknown) => {
      if (!isMissing(error)) this.#options.logger.warn({ reason: messageOf(error) }, 'the last logins cannot be read');
    });
    return this.#loading;
  }

  async #read(): Promise<void> {
    await using file = await open(this.#path);
    for await (const line of file.readLines()) {
      const login = await Promise.try(() => decodeBody(recordedLoginSchema, Buffer.from(line))).catch(ignoreProblem);
      if (login !== undefined) this.#table.merge([login]);
    }
  }

  /** Problem('LoginsNotSaved') */
  async #write(): Promise<void> {
    const logins = this.#unwritten.splice(0);
    if (logins.length === 0 && this.#spareLines >= 0) return;
    this.#spareLines -= logins.length;
    try {
      if (this.#spareLines >= 0) return await writeSyncedOnPool(this.#path, linesOf(logins), 'a');
      const all = [...this.#table.all()];
      this.#spareLines = Math.max(all.length, loginLimits.spareLines);
      await replaceFileOnPool(this.#path, linesOf(all));
    } catch (cause) {
      this.#spareLines = -1;
      const message = `Cannot save the last logins: ${messageOf(cause)}. Check the disk of that host.`;
      throw new Problem('LoginsNotSaved', message, { cause });
    }
  }
}

/** In pieces, because this thread renews the leases. The first write of a run replaces the file, with any torn line. */
function* linesOf(logins: readonly RecordedLogin[]): Generator<string> {
  for (let from = 0; from < logins.length; from += loginLimits.linesOfWrite)
    yield logins
      .slice(from, from + loginLimits.linesOfWrite)
      .map((login) => `${JSON.stringify(login)}\n`)
      .join('');
}
