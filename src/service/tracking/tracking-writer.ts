/**
 * Appends the events of one process to the tracking log of its host, in batches, on libuv's pool and without a sync.
 * A disk that is full or hangs costs events and never mail; the host's log says how many, and a note says when.
 */
import { appendFile, mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Cancel, Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { messageOf } from '../../base/problem.ts';
import type { Track, TrackingEvent } from '../../mail/transit/tracking.ts';
import type { TransportSettings } from '../../settings/transport-settings.ts';
import { endOfDay, fileName, printEvent, trackingLimits } from './tracking-files.ts';
import { lostNote, openNote } from './writer-notes.ts';

export interface TrackingWriterOptions {
  readonly folder: string;
  readonly settings: () => Pick<TransportSettings, 'maxTrackingMs' | 'tracksSubjects'>;
  readonly clock: Clock;
  readonly logger: Logger;
}

interface OpenFile {
  readonly name: string;
  readonly firstMs: number;
  sizeBytes: number;
  waiting: string[];
  /** The time of the first waiting event. */
  waitingSinceMs: number;
}

export class TrackingWriter {
  readonly #options: TrackingWriterOptions;
  readonly #unwritten = new Set<OpenFile>();
  #file: OpenFile | undefined;
  #lastMs = 0;
  #setBacks = 0;
  #waitingBytes = 0;
  #lostEvents = 0;
  /** The period of the lost events for which there is no note yet. */
  #unnoted: { readonly startMs: number; readonly endMs: number } | undefined;
  #openNote: string | undefined;
  #cancel: Cancel | undefined;
  #writing: Promise<void> | undefined;

  constructor(options: TrackingWriterOptions) {
    this.#options = options;
  }

  readonly track: Track = (event) => {
    try {
      this.#track(event);
    } catch (error) {
      this.#lose(1, messageOf(error));
    }
  };

  #track(event: TrackingEvent): void {
    const { settings, clock } = this.#options;
    const { maxTrackingMs, tracksSubjects } = settings();
    if (maxTrackingMs === 0) return;
    const atMs = Math.floor(clock.wallMs());
    const shown = tracksSubjects ? event : { ...event, subject: undefined };
    const { recipients } = event;
    const { recipientsOfEvent: most } = trackingLimits;
    for (let first = 0; first < recipients.length; first += most) {
      const part = recipients.length <= most ? shown : { ...shown, recipients: recipients.slice(first, first + most) };
      this.#add(atMs, printEvent(part, atMs));
    }
  }

  /** Resolves when all events so far have been written or dropped. */
  async flush(): Promise<void> {
    this.#cancel?.();
    this.#cancel = undefined;
    while (this.#writing !== undefined) await this.#writing;
    this.#writing = this.#write().finally(() => {
      this.#writing = undefined;
      if (this.#unwritten.size > 0) this.#flushLater();
      else if (this.#unnoted !== undefined) this.#flushLater(trackingLimits.writerLagMs);
    });
    await this.#writing;
  }

  /** Flushes, and tells the service that this process has not crashed. */
  async close(): Promise<void> {
    await this.flush();
    const note = this.#openNote;
    if (note === undefined || this.#unnoted !== undefined) return;
    this.#openNote = undefined;
    await rm(join(this.#options.folder, note), { force: true }).catch((error: unknown) =>
      this.#lose(0, messageOf(error)),
    );
  }

  #add(atMs: number, line: string): void {
    if (this.#waitingBytes > trackingLimits.waitingBytes) return this.#lose(1, 'the disk does not keep up');
    const file = this.#fileFor(atMs);
    if (file.waiting.push(line) === 1) file.waitingSinceMs = atMs;
    file.sizeBytes += line.length;
    this.#waitingBytes += line.length;
    this.#unwritten.add(file);
    if (this.#writing === undefined) this.#flushLater();
  }

  #flushLater(delayMs = trackingLimits.flushMs): void {
    this.#cancel ??= this.#options.clock.after(delayMs, () => void this.flush());
  }

  /** Times never decrease within a file. After the clock was set back, a new file begins under a new writer name. */
  #fileFor(atMs: number): OpenFile {
    const file = this.#file;
    const isInOrder = atMs >= this.#lastMs;
    this.#lastMs = atMs;
    if (!isInOrder) this.#setBacks += 1;
    if (file && isInOrder && file.sizeBytes < trackingLimits.fileBytes && atMs < endOfDay(file.firstMs)) return file;
    const name = fileName(atMs, `${process.pid}-${this.#setBacks}`);
    this.#file = { name, firstMs: atMs, sizeBytes: 0, waiting: [], waitingSinceMs: atMs };
    return this.#file;
  }

  async #write(): Promise<void> {
    // Iterate over a copy, so that files that get events meanwhile wait for the next batch.
    for (const file of this.#unwritten.values().toArray()) {
      this.#unwritten.delete(file);
      const [lines, sinceMs] = [file.waiting.splice(0), file.waitingSinceMs];
      const text = lines.join('');
      try {
        if (this.#openNote === undefined) this.#openNote = await this.#leaveNote(openNote(sinceMs));
        await this.#append(file.name, text, file.sizeBytes === text.length);
        this.#tellLoss();
      } catch (error) {
        // Start a new file, because a partly written line would corrupt the next one.
        this.#file = undefined;
        this.#lose(lines.length, messageOf(error), sinceMs);
      }
      this.#waitingBytes -= text.length;
    }
    await this.#noteLoss();
  }

  /** A failure has been logged with the loss, and the note is tried again. */
  async #noteLoss(): Promise<void> {
    const lost = this.#unnoted;
    if (lost === undefined) return;
    const note = await this.#leaveNote(lostNote(lost.startMs, lost.endMs)).catch(() => undefined);
    if (note !== undefined && this.#unnoted === lost) this.#unnoted = undefined;
  }

  async #leaveNote(name: string): Promise<string> {
    await this.#append(name, '', true);
    return name;
  }

  async #append(name: string, text: string, isNew: boolean): Promise<void> {
    const { folder } = this.#options;
    if (isNew) await mkdir(folder, { recursive: true, mode: 0o700 });
    await appendFile(join(folder, name), text, { mode: 0o600 });
  }

  #lose(events: number, reason: string, sinceMs?: number): void {
    const endMs = Math.floor(this.#options.clock.wallMs());
    this.#unnoted = { startMs: Math.min(sinceMs ?? endMs, this.#unnoted?.startMs ?? endMs), endMs };
    if (this.#writing === undefined) this.#flushLater();
    if (this.#lostEvents === 0) this.#options.logger.warn({ reason }, 'the tracking log cannot be written');
    this.#lostEvents += events;
  }

  #tellLoss(): void {
    if (this.#lostEvents === 0) return;
    this.#options.logger.warn({ lostEvents: this.#lostEvents }, 'events are missing in the tracking log');
    this.#lostEvents = 0;
  }
}
