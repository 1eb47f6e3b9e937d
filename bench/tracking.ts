/** A search in a host's tracking log of a million events, compared with the time for only reading the same files. */

import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { LoggedEvent, TrackingQuery } from '../src/admin/mailflow/tracking-methods.ts';
import { SeededRandom } from '../src/base/random.ts';
import { DAY_MS, MIB } from '../src/base/units.ts';
import { searchInThread } from '../src/service/tracking/host-tracking.ts';
import { fileName, printEvent } from '../src/service/tracking/tracking-files.ts';
import type { PartOptions } from './part.ts';
import { wordOf } from './prose.ts';
import { oneDecimal, printTable, whole } from './table.ts';

const DAYS = 30;
const FILES_OF_DAY = 2;
const FIRST_MS = Date.UTC(2026, 0, 1);

const QUERIES: Readonly<Record<string, Partial<TrackingQuery>>> = {
  'the newest': {},
  'a sender': { sender: `${wordOf(77)}@${wordOf(7)}.test` },
  'a recipient': { recipients: ['user77@example.test'] },
  'a word of the subject': { subject: wordOf(40_000) },
  'a Message-ID': { messageId: '77@example.net' },
  'all events of 2,500 messages': { ids: Array.from({ length: 2_500 }, (_, index) => idOf(37 * index)) },
};

function idOf(message: number): string {
  return `${(FIRST_MS + 5_003 * message).toString(36)}-${message.toString(36)}`;
}

export async function benchTracking({ folder, isQuick }: PartOptions): Promise<void> {
  const events = isQuick ? 100_000 : 1_000_000;
  fill(folder, events);
  let startMs = performance.now();
  const bytes = readdirSync(folder).reduce((sum, name) => sum + readFileSync(join(folder, name), 'latin1').length, 0);
  const readMs = performance.now() - startMs;
  const rows = [['reading the files', '', whole(readMs), '1.0']];
  for (const [name, query] of Object.entries(QUERIES)) {
    startMs = performance.now();
    const found = await searchInThread([{ folder, host: 'hub1' }], { ...query, limit: 5_000 });
    const ms = performance.now() - startMs;
    rows.push([name, whole(found.events.length), whole(ms), oneDecimal(ms / readMs)]);
  }
  printTable(`tracking: ${whole(events)} events, ${whole(bytes / MIB)} MiB`, ['search', 'found', 'ms', 'ratio'], rows);
}

/** Each message is received and delivered. */
function fill(folder: string, events: number): void {
  const random = new SeededRandom(1);
  const word = (among: number): string => wordOf(random.below(among));
  const files = DAYS * FILES_OF_DAY;
  for (let file = 0, message = 0; file < files; file++) {
    const firstMs = FIRST_MS + (file * DAY_MS) / FILES_OF_DAY;
    const lines: string[] = [];
    for (; 2 * message < ((file + 1) * events) / files; message++) {
      const parties = {
        sender: `${word(100)}@${word(100)}.test`,
        recipients: [`user${random.below(2_000)}@example.test`],
      };
      const common = { atMs: firstMs + lines.length, id: idOf(message), ...parties };
      const subject = Array.from({ length: 2 + random.below(8) }, () => word(50_000)).join(' ');
      const facts = { subject, messageId: `<${message}@example.net>`, client: '192.0.2.7', sizeBytes: 5_000 };
      const said = {
        verdict: 'spf=pass dkim=pass dmarc=pass',
        detail: `250 2.0.0 OK ${random.bytes(16).toString('hex')}`,
      };
      const both: LoggedEvent[] = [
        { ...common, kind: 'RECEIVE', ...facts, ...said },
        { ...common, kind: 'DELIVER', folder: 'INBOX' },
      ];
      lines.push(...both.map((event) => printEvent(event, event.atMs)));
    }
    writeFileSync(join(folder, fileName(firstMs, '1-0')), lines.join(''));
  }
}
