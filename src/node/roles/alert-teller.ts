/**
 * Tells a person what is wrong (admin/watching/alerts.ts), from the process of the role access: the service that holds
 * the lease sends nothing. What was told stands in a file, so that a restart repeats nothing. When the ways in
 * holdfast.yaml are new, each gets a first message: then the administrator knows that they work, before they have to.
 */
import { createHash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { z } from 'zod';
import {
  type AlertText,
  alertLimits,
  alertText,
  decideAlerts,
  isSender,
  type KnownTrouble,
} from '../../admin/watching/alerts.ts';
import type { ClusterPicture } from '../../admin/watching/cluster-picture.ts';
import { type Clock, sleep } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { messageOf } from '../../base/problem.ts';
import { type Periodical, runPeriodically } from '../../cluster/run-periodically.ts';
import { WriteBehind } from '../../host/disk/write-behind.ts';
import type { AlertWay } from './alert-ways.ts';

const TRIES = 3;
const RETRY_MS = 20_000;

const noteSchema = z.object({
  ways: z.string(),
  told: z.array(z.object({ title: z.string(), sinceMs: z.number() })),
});
type Note = z.infer<typeof noteSchema>;

export interface AlertTellerOptions {
  readonly host: string;
  /** Where it is kept what was told. */
  readonly path: string;
  readonly ways: readonly AlertWay[];
  /** The section of holdfast.yaml, as it stands there. */
  readonly settings: object;
  readonly picture: () => Promise<ClusterPicture>;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class AlertTeller {
  readonly #options: AlertTellerOptions;
  readonly #ways: string;
  #known: readonly KnownTrouble[];
  #written: string;
  readonly #file: WriteBehind;
  readonly #work: Periodical;

  constructor(options: AlertTellerOptions) {
    const { path, clock, logger, host, settings } = options;
    this.#file = new WriteBehind(path, (error) => {
      this.#written = '';
      logger.warn({ path, reason: messageOf(error) }, 'what was told by alerts could not be written');
    });
    this.#options = options;
    this.#ways = createHash('sha256').update(JSON.stringify(settings)).digest('hex');
    const note = readNote(options);
    this.#known = note.told.map((each) => knownBefore(each, clock.monotonicMs()));
    this.#written = JSON.stringify(note);
    if (note.ways !== this.#ways) {
      const text = `${host} sends its alerts here from now on. There is nothing to do.\n`;
      this.#send({ subject: `Holdfast ${host}: alerts come here`, text });
    }
    this.#write();
    const name = 'alerts';
    this.#work = runPeriodically({ clock, logger, name, intervalMs: alertLimits.intervalMs }, () => this.#look());
  }

  async stop(): Promise<void> {
    this.#work.stop();
    await this.#file.written();
  }

  async #look(): Promise<void> {
    const { host, picture, clock } = this.#options;
    const seen = await picture();
    const { known, alerts } = decideAlerts(this.#known, seen, clock.monotonicMs());
    this.#known = known;
    if (isSender(host, seen)) for (const alert of alerts) this.#send(alertText(alert, seen));
    this.#write();
  }

  /** By every way at once; one that fails is tried again, and the others are not held up by it. */
  #send(text: AlertText): void {
    for (const way of this.#options.ways) void this.#sendBy(way, text);
  }

  async #sendBy(way: AlertWay, text: AlertText): Promise<void> {
    const { clock, logger } = this.#options;
    const { subject } = text;
    for (let attempt = 1; attempt <= TRIES; attempt++) {
      try {
        await way.send(text);
        return logger.info({ way: way.name, subject }, 'an alert was sent');
      } catch (error) {
        logger.error({ way: way.name, subject, attempt, reason: messageOf(error) }, 'an alert could not be sent');
      }
      if (attempt < TRIES) await sleep(clock, RETRY_MS);
    }
  }

  #write(): void {
    const told = this.#known.filter(({ isTold }) => isTold);
    const note: Note = { ways: this.#ways, told: told.map(({ trouble: { title }, sinceMs }) => ({ title, sinceMs })) };
    const text = JSON.stringify(note);
    if (text === this.#written) return;
    this.#file.write(text);
    this.#written = text;
  }
}

/** Nothing that cannot be read is worth a process: then somebody is told twice. */
function readNote({ path, logger }: AlertTellerOptions): Note {
  try {
    if (existsSync(path)) return noteSchema.parse(JSON.parse(readFileSync(path, 'utf8')));
  } catch (error) {
    logger.warn({ path, reason: messageOf(error) }, 'what was told by alerts cannot be read');
  }
  return { ways: '', told: [] };
}

/** Of the last run: if it is there no more, its end is told. */
function knownBefore({ title, sinceMs }: Note['told'][number], nowMs: number): KnownTrouble {
  const trouble = { title, next: '', page: '', details: [], places: [] };
  return { trouble, sinceMs, firstMs: nowMs, lastMs: nowMs, isTold: true };
}
