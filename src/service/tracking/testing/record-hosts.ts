/** Hosts with real tracking logs and last logins in temporary folders, which call each other in one process. */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { present } from '../../../base/assert.ts';
import { silentLogger as logger } from '../../../base/logger.ts';
import { temporaryProblem } from '../../../base/problem.ts';
import { SeededRandom } from '../../../base/random.ts';
import { ManualClock } from '../../../base/testing/manual-clock.ts';
import { call, handlersOf, type Method } from '../../../base/wire/method.ts';
import { hostFiles } from '../../../platform/config/cluster-files.ts';
import { LastLogins } from '../../../processes/access/last-logins.ts';
import { defaultTransportSettings } from '../../../settings/transport-settings.ts';
import { HostTracking } from '../host-tracking.ts';
import { KeptLogins } from '../kept-logins.ts';
import { trackingLimits } from '../tracking-files.ts';
import { TrackingWriter } from '../tracking-writer.ts';

interface RecordHost {
  readonly tracking: HostTracking;
  readonly logins: KeptLogins;
  readonly writer: TrackingWriter;
  readonly frontEnd: LastLogins;
}

export class RecordHosts {
  readonly clock = new ManualClock();
  readonly settings = { ...defaultTransportSettings };
  readonly running = new Map<string, RecordHost>();
  members: readonly string[];
  mayCopy = true;
  readonly #root = mkdtempSync(join(tmpdir(), 'holdfast-records-'));
  readonly #random = new SeededRandom(1);

  constructor(t: TestContext, ...members: string[]) {
    t.after(() => rmSync(this.#root, { recursive: true }));
    this.members = members;
    for (const host of members) this.start(host);
  }

  folderOf(host: string): string {
    return join(this.#root, host);
  }

  start(host: string): void {
    const [dataFolder, { clock }, settings] = [this.folderOf(host), this, () => this.settings];
    const ask = <Q, A>(to: string, method: Method<Q, A>, request: Q) => this.ask(to, method, request, host);
    const common = { host, dataFolder, clock, logger, ask, members: () => this.members, mayCopy: () => this.mayCopy };
    // The front end's own file is never saved, as if it had been killed before that.
    const frontEnd = new LastLogins({
      path: '',
      clock: Object.assign(new ManualClock(), { wallMs: () => clock.wallMs() }),
      logger,
    });
    const source = {
      loginChanges: async (cursor: Parameters<LastLogins['changes']>[0]) => frontEnd.changes(cursor),
      forgetLogins: frontEnd.merge.bind(frontEnd),
    };
    this.running.set(host, {
      frontEnd,
      writer: new TrackingWriter({ folder: hostFiles.tracking(dataFolder), settings, clock, logger }),
      tracking: new HostTracking({ ...common, settings, random: this.#random }),
      logins: new KeptLogins({
        ...common,
        frontEnds: {
          processes: [source],
          lastLogins: async (names) => frontEnd.of(names),
          recentLogins: async (account) => frontEnd.recent(account),
        },
      }),
    });
    mkdirSync(dataFolder, { recursive: true });
  }

  host(name: string): RecordHost {
    return present(this.running.get(name), 'The host runs');
  }

  loseDisk(host: string): void {
    this.running.delete(host);
    rmSync(this.folderOf(host), { recursive: true });
  }

  evict(host: string): void {
    this.loseDisk(host);
    this.members = this.members.filter((each) => each !== host);
  }

  async ask<Q, A>(to: string, method: Method<Q, A>, request: Q, caller = 'shell'): Promise<A> {
    const target = this.running.get(to);
    if (target === undefined) throw temporaryProblem('Unreachable', `Cannot reach ${to}`);
    const all = [...target.tracking.handlers, ...target.logins.handlers];
    const handle = present(
      handlersOf(
        all,
        () => undefined,
        () => ({ caller }),
      )[method.name],
      'It has a handler',
    );
    return await call(
      { ask: async (_, body) => Buffer.from(await handle(Buffer.from(body), caller)) },
      method,
      request,
    );
  }

  /** Lets `ms` pass, and then runs the periodic work of every host. */
  async pass(ms = trackingLimits.copyIntervalMs): Promise<void> {
    for (const { writer } of this.running.values()) await writer.flush();
    this.clock.skip(ms);
    for (const { tracking, logins } of this.running.values()) await Promise.all([tracking.copy(), logins.copy()]);
    for (const { tracking } of this.running.values()) await tracking.spread();
    for (const { tracking } of this.running.values()) await tracking.prune();
  }
}
