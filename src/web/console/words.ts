/** Numbers and times as people read them. */
import type { CopyPicture } from '../../admin/watching/cluster-picture.ts';

const MINUTE_SECONDS = 60;
const HOUR_SECONDS = 3_600;

export function size(bytes: number): string {
  const units = ['bytes', 'KB', 'MB', 'GB', 'TB'];
  const power = Math.min(units.length - 1, Math.max(0, Math.floor(Math.log10(Math.max(1, bytes)) / 3)));
  const amount = bytes / 1_000 ** power;
  return `${Number(amount.toFixed(amount < 10 ? 1 : 0))} ${units[power] ?? ''}`;
}

export function duration(seconds: number): string {
  if (seconds < MINUTE_SECONDS) return `${Math.ceil(seconds)} s`;
  if (seconds < HOUR_SECONDS) return `${Math.ceil(seconds / MINUTE_SECONDS)} min`;
  return `${Math.ceil(seconds / HOUR_SECONDS)} h`;
}

export function time(ms: number): string {
  return new Date(ms).toLocaleTimeString();
}

/** What a copy does, and how far it is; `active`: whom it follows. */
export function copyStory(copy: CopyPicture, active: string | undefined): string {
  const { status, copyQueueLength, replayQueueLength, seedPercent, seedSecondsLeft } = copy;
  if (status === 'Active') return 'serves';
  if (status === 'ServiceDown') return 'does not answer';
  if (status === 'Seeding') {
    const left = seedSecondsLeft === null ? '' : `, ${duration(seedSecondsLeft)} left`;
    return `is reseeded${seedPercent === null ? '' : `: ${seedPercent} %${left}`}`;
  }
  if (copy.isStandby && status === 'Healthy') return `follows ${active ?? 'nobody yet'}, late on purpose`;
  const behind = (copyQueueLength ?? 0) + (replayQueueLength ?? 0);
  if (status === 'Healthy')
    return `follows ${active ?? 'nobody yet'}, ${behind === 0 ? 'in step' : `${behind} log files behind`}`;
  if (status === 'Copying') return `catches up, ${behind} log files behind`;
  return stories[status] ?? status;
}

/** What a copy works off beside that, each with its bar; `share` is undefined where nobody knows how far it is. */
export function workOf({ backlogs, defragmentation }: CopyPicture): { text: string; share: number | undefined }[] {
  const work = backlogs.map(({ kind, left, percent, secondsLeft }) => {
    const what = kind === 'log' ? `${left} log files to work off` : `${left} messages to index for search`;
    return { text: secondsLeft === null ? what : `${what}, ${duration(secondsLeft)} left`, share: percent / 100 };
  });
  if (defragmentation === null) return work;
  return [...work, { text: `gives space back: ${defragmentation}`, share: shareIn(defragmentation) }];
}

const stories: Readonly<Record<string, string>> = {
  Suspended: 'is suspended',
  Failed: 'has failed',
  Stopped: 'is stopping',
  Resynchronizing: 'compares its log',
  Initializing: 'is starting',
  Disabled: 'has no second copy',
  NotSupported: 'is not replicated',
};

/** Of what a command says while it works, such as `1200 of 20000 messages` or `45 %`; undefined: it does not say. */
export function shareIn(line: string): number | undefined {
  const [, done, total] = /(\d+) of (\d+)/.exec(line) ?? [];
  if (done !== undefined && Number(total) > 0) return Math.min(1, Number(done) / Number(total));
  const [, percent] = /(\d+(?:\.\d+)?) ?%/.exec(line) ?? [];
  return percent === undefined ? undefined : Math.min(1, Number(percent) / 100);
}
