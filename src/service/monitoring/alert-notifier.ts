/**
 * Sends alerts (admin/monitoring/alerts.ts). It runs in the access process or on a witness, to keep this work out of a
 * service that holds a lease. Sent alerts are recorded in a file, so that a restart repeats none, and so are those
 * that wait for a mailbox of this cluster. When the destinations in holdfast.yaml change, each gets a first message,
 * which shows the administrator that it works.
 */
import { createHash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import * as v from 'valibot';
import { TEST_ALERT_MS, type TestAlertResults } from '../../admin/alerts/alert-methods.ts';
import type { FrontEndReport } from '../../admin/context.ts';
import {
  type AlertOverview,
  type AlertText,
  alertLimits,
  alertText,
  decideAlerts,
  isSender,
  type KnownIssue,
  type RaisedAlert,
} from '../../admin/monitoring/alerts.ts';
import { type PeriodicTask, runPeriodically } from '../../base/async/periodic-task.ts';
import { withDeadline } from '../../base/async/timeout.ts';
import { type Clock, sleep } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { messageOf } from '../../base/problem.ts';
import { WriteBehind } from '../../platform/disk/write-behind.ts';
import { type FileAlertSettings, withoutSecrets } from '../../settings/alert-settings.ts';
import type { AlertChannel } from './alert-channels.ts';

const TRIES = 3;
const RETRY_MS = 20_000;

const stateSchema = v.object({
  ways: v.string(),
  told: v.array(v.object({ title: v.string(), sinceMs: v.number() })),
  /** The oldest first. `way` is the name of the channel. */
  waiting: v.optional(
    v.array(v.object({ way: v.string(), subject: v.string(), text: v.string(), atMs: v.number() })),
    [],
  ),
});
type SavedState = v.InferOutput<typeof stateSchema>;

export interface AlertNotifierOptions {
  readonly host: string;
  /** The file that records which alerts have been sent. */
  readonly path: string;
  /** Called for each alert, since the settings change while the process runs. */
  readonly ways: () => readonly AlertChannel[];
  /** The alert section of holdfast.yaml, as written. */
  readonly file: FileAlertSettings | undefined;
  readonly picture: () => Promise<AlertOverview>;
  /** Makes the checks share the wake-ups of other periodic work. */
  readonly ticks?: { readonly phaseMs: number } | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class AlertNotifier {
  readonly #options: AlertNotifierOptions;
  readonly #fileDigest: string;
  #known: readonly KnownIssue[];
  #waiting: SavedState['waiting'];
  /** The waiting alerts whose failure is in the log. */
  readonly #logged = new WeakSet<RaisedAlert>();
  /** The last overview, with its time on the monotonic clock. */
  #last: { readonly seen: AlertOverview; readonly atMs: number } | undefined;
  #written: string;
  readonly #file: WriteBehind;
  readonly #work: PeriodicTask;

  constructor(options: AlertNotifierOptions) {
    const { path, clock, logger, host, file } = options;
    this.#file = new WriteBehind(path, (error) => {
      this.#written = '';
      logger.warn({ path, reason: messageOf(error) }, 'the state of sent alerts could not be written');
    });
    this.#options = options;
    this.#fileDigest = file === undefined ? '' : createHash('sha256').update(JSON.stringify(file)).digest('hex');
    const note = readState(options);
    this.#known = note.told.map((each) => knownBefore(each, clock.monotonicMs()));
    this.#waiting = note.waiting;
    this.#written = JSON.stringify(note);
    if (note.ways !== this.#fileDigest) {
      const text = `${host} sends its alerts here from now on. There is nothing to do.\n`;
      this.#send({ subject: `Holdfast ${host}: alerts come here`, text }, fromFile(options.ways()));
    }
    this.#write();
    const period = { clock, logger, name: 'alerts', intervalMs: alertLimits.intervalMs, ...options.ticks };
    this.#work = runPeriodically(period, () => this.#check());
  }

  async stop(): Promise<void> {
    this.#work.stop();
    await this.#file.written();
  }

  report(): Pick<FrontEndReport, 'sendsAlerts' | 'alertFile'> {
    const { ways, file } = this.#options;
    return { sendsAlerts: ways().length > 0, ...(file && { alertFile: withoutSecrets(file) }) };
  }

  /** Whether a problem was reported, and its end was not. */
  get hasOpenAlerts(): boolean {
    return this.#known.some(({ isTold }) => isTold);
  }

  /** Whether a destination of holdfast.yaml is in effect. */
  get usesFile(): boolean {
    return fromFile(this.#options.ways()).length > 0;
  }

  /** One attempt for each destination, whether or not it is this host's turn to send. */
  test(): Promise<TestAlertResults> {
    const { host, ways, clock } = this.#options;
    const text = {
      subject: `Holdfast ${host}: test alert`,
      text: `${host} can send alerts here. There is nothing to do.\n`,
      atMs: clock.wallMs(),
    };
    const attempt = async (channel: AlertChannel) => {
      const sent = withDeadline(clock, clock.monotonicMs() + TEST_ALERT_MS, 'send an alert', channel.send(text));
      return { destination: channel.name, error: await sent.then(() => null, messageOf) };
    };
    return Promise.all(ways().map(attempt));
  }

  async #check(): Promise<void> {
    const { ways, clock } = this.#options;
    // Without a destination nothing counts as sent, so that a new one is notified of the existing problems.
    if (ways().length === 0) this.#known = [];
    else {
      const seen = await this.#overview();
      const { known, alerts } = decideAlerts(this.#known, seen, clock.monotonicMs());
      this.#known = known;
      for (const alert of alerts) this.#send(alertText(alert, seen), this.#ownChannels(seen));
    }
    await this.#sendWaiting();
    this.#write();
  }

  /**
   * Building an overview asks every host, which is much of an idle cluster's work. So for inboxes, where seconds do not
   * matter, the last one is used again unless a problem is beginning or ending.
   */
  async #overview(): Promise<AlertOverview> {
    const { ways, picture, clock } = this.#options;
    const [last, atMs] = [this.#last, clock.monotonicMs()];
    const isRecent = last !== undefined && atMs - last.atMs < alertLimits.inboxIntervalMs;
    const isSteady = isRecent && this.#known.every(({ isTold, lastMs }) => isTold && lastMs >= last.atMs);
    if (isSteady && ways().every(({ isInbox }) => isInbox)) return last.seen;
    this.#last = { seen: await picture(), atMs };
    return this.#last.seen;
  }

  /**
   * The channels on which this host sends. Every host can send to the postmaster and to cluster-wide destinations, and
   * the first reachable one does. It may lack the destinations in this host's holdfast.yaml, so the first host with
   * such a file sends to those.
   */
  #ownChannels({ hosts }: AlertOverview): readonly AlertChannel[] {
    const { host } = this.#options;
    const channels = this.#options.ways();
    if (isSender(host, { hosts })) return channels;
    const withFiles = hosts.filter(({ hasAlertFile }) => hasAlertFile);
    return isSender(host, { hosts: withFiles }) ? fromFile(channels) : [];
  }

  /** Sends on all channels concurrently. A channel that fails is retried without delaying the others. */
  #send(text: AlertText, channels: readonly AlertChannel[]): void {
    const alert = { ...text, atMs: this.#options.clock.wallMs() };
    for (const channel of channels) {
      if (channel.isInbox)
        this.#waiting = [...this.#waiting, { way: channel.name, ...alert }].slice(-alertLimits.maxWaiting);
      else void this.#sendBy(channel, alert);
    }
  }

  async #sendBy(channel: AlertChannel, alert: RaisedAlert): Promise<void> {
    for (let attempt = 1; attempt <= TRIES; attempt++) {
      if (await this.#attempt(channel, alert, attempt)) return;
      if (attempt < TRIES) await sleep(this.#options.clock, RETRY_MS);
    }
  }

  /** Each mailbox gets its alerts in order. Those for a destination that was removed are dropped. */
  async #sendWaiting(): Promise<void> {
    const done = new Set<RaisedAlert>();
    for (const [way, alerts] of Map.groupBy(this.#waiting, ({ way }) => way)) {
      const channel = this.#options.ways().find(({ name }) => name === way);
      for (const alert of alerts) {
        if (channel !== undefined && !(await this.#attempt(channel, alert))) break;
        done.add(alert);
      }
    }
    this.#waiting = this.#waiting.filter((alert) => !done.has(alert));
  }

  async #attempt(channel: AlertChannel, alert: RaisedAlert, attempt = 1): Promise<boolean> {
    const { logger } = this.#options;
    const about = { way: channel.name, subject: alert.subject };
    try {
      await channel.send(alert);
      logger.info(about, 'an alert was sent');
      return true;
    } catch (error) {
      if (!this.#logged.has(alert))
        logger.error({ ...about, attempt, reason: messageOf(error) }, 'an alert could not be sent');
      if (channel.isInbox) this.#logged.add(alert);
      return false;
    }
  }

  #write(): void {
    const told = this.#known.filter(({ isTold }) => isTold);
    const note: SavedState = {
      ways: this.#fileDigest,
      told: told.map(({ trouble: { title }, sinceMs }) => ({ title, sinceMs })),
      waiting: this.#waiting,
    };
    const text = JSON.stringify(note);
    if (text === this.#written) return;
    this.#file.write(text);
    this.#written = text;
  }
}

function fromFile(channels: readonly AlertChannel[]): readonly AlertChannel[] {
  return channels.filter(({ isFromFile }) => isFromFile);
}

/** An unreadable file must not stop the process. At worst an alert is sent twice. */
function readState({ path, logger }: AlertNotifierOptions): SavedState {
  try {
    if (existsSync(path)) return v.parse(stateSchema, JSON.parse(readFileSync(path, 'utf8')));
  } catch (error) {
    logger.warn({ path, reason: messageOf(error) }, 'the state of sent alerts cannot be read');
  }
  return { ways: '', told: [], waiting: [] };
}

/** A problem from the previous run. If it no longer exists, its end is reported. */
function knownBefore({ title, sinceMs }: SavedState['told'][number], nowMs: number): KnownIssue {
  const trouble = { title, next: '', page: '', details: [], places: [] };
  return { trouble, sinceMs, firstMs: nowMs, lastMs: nowMs, isTold: true };
}
