/** Planted bugs in writing the archive. Each sits between a copy and its stream. */

import { epochOf } from '../../base/lsn.ts';
import { isProblem } from '../../base/problem.ts';
import { DAY_MS } from '../../base/units.ts';
import type { LogItem, LogReader } from '../../log/log-reader.ts';
import { readFrame } from '../../log/record.ts';
import type { Archive } from '../../replication/archive/archive.ts';
import { chunksOf, getManifest } from '../../replication/archive/base-manifest.ts';
import { decodeBatch, readBatch } from '../../replication/archive/batch.ts';
import { type Batch, listBases, listBatches, newBatch, numbersIn } from '../../replication/archive/stream.ts';
import { splitFrames } from '../../replication/passive/split-frames.ts';
import { altered, type BugPorts } from '../bug-ports.ts';
import { batchNamed } from '../checkers/archive/archive-ledger.ts';
import { readLog } from '../machine/read-log.ts';
import type { SimulatedDisk } from '../machine/simulated-disk.ts';
import type { PlantedBug } from './planted-bug.ts';

type StreamChange = (stream: Archive, disk: SimulatedDisk) => Partial<Archive>;

function inStreams(change: StreamChange): BugPorts {
  const changed = (stream: Archive, disk: SimulatedDisk): Archive => altered(stream, change(stream, disk));
  return { wrapArchive: (history, disk) => altered(history, { below: (name) => changed(history.below(name), disk) }) };
}

/** Passes each batch through `change` before it is stored. */
function inBatches(
  change: (sent: { batch: Batch; bytes: Buffer }, stream: Archive, disk: SimulatedDisk) => Promise<[Batch, Buffer]>,
): BugPorts {
  return inStreams((stream, disk) => ({
    put: async (name, plain) => {
      const batch = batchNamed(`/${name}`);
      if (batch === undefined) return stream.put(name, plain);
      const [changed, bytes] = await change({ batch, bytes: Buffer.from(plain) }, stream, disk);
      return stream.put(newBatch(stream, changed).name, bytes);
    },
  }));
}

const sendsWholeFile = inBatches(async ({ batch, bytes }, _stream, disk) => {
  const frames = decodeBatch(bytes).flatMap((item) => (item.type === 'record' ? [item.frame] : []));
  const last = frames.at(-1) ?? Buffer.alloc(0);
  const file = [...readLog(disk).files.values()].find((each) => each.includes(last));
  const rest = file === undefined ? [] : splitFrames(file.subarray(file.indexOf(last) + last.length));
  const items = [...decodeBatch(bytes), ...rest.map((frame) => ({ type: 'record' as const, frame }))].flatMap(
    (item): LogItem[] => {
      if (item.type === 'record') return [{ ...item, lsn: readFrame(item.frame).lsn }];
      return item.type === 'file' ? [{ ...item, generation: 0 }] : [];
    },
  );
  const reader = { readFrom: () => items } as unknown as LogReader;
  const all = Number.POSITIVE_INFINITY;
  const whole = await readBatch(reader, { ...batch, throughLsn: all, batchBytes: all, notBeforeMs: () => 0 });
  return whole === undefined ? [batch, bytes] : [{ ...batch, lastLsn: whole.lastLsn }, whole.bytes];
});

const goesOnFromArchiveEnd = inBatches(async ({ batch, bytes }, stream) => {
  if (epochOf(batch.afterLsn) === epochOf(batch.lastLsn)) return [batch, bytes];
  const listed = await Array.fromAsync(listBatches(stream, batch.afterLsn));
  const end = listed.findLast(({ lastLsn }) => epochOf(lastLsn) < epochOf(batch.lastLsn));
  return [{ ...batch, afterLsn: end?.lastLsn ?? batch.afterLsn }, bytes];
});

const removesChunksWithBase = inStreams((stream) => ({
  remove: async (name) => {
    const base = name.startsWith('bases/') ? (await listBases(stream)).find((each) => each.name === name) : undefined;
    const files = base === undefined ? [] : (await getManifest(stream, base)).files;
    await stream.remove(name);
    for (const chunk of files.flatMap(chunksOf)) await stream.remove(chunk);
  },
}));

const believesFullStore = inStreams((stream) => ({
  put: (name, plain) =>
    stream.put(name, plain).catch((error: unknown) => {
      if (!name.startsWith('log/') || !isProblem(error, 'archive-full')) throw error;
    }),
}));

const statesWallClockOnly = inBatches(async ({ batch, bytes }) => {
  const clock = batch.clock && { ...batch.clock, monotonicMs: batch.sentMs };
  return [{ ...batch, ...(clock && { clock }) }, bytes];
});

const expiresByDate = inStreams((stream) => ({
  put: async (name, plain) => {
    await stream.put(name, plain);
    if (!name.startsWith('bases/')) return;
    const [, nowMs = 0] = numbersIn(name);
    for (const base of await listBases(stream)) if (base.takenMs < nowMs - DAY_MS) await stream.remove(base.name);
  },
}));

const ignoresForeignBatches = inStreams((stream, disk) => ({
  async *list(...range) {
    const { records } = readLog(disk);
    const isOwn = ({ lastLsn, chain }: Batch): boolean =>
      lastLsn < (records[0]?.lsn ?? 0) || records.some(({ lsn, crc }) => lsn === lastLsn && crc === chain);
    for await (const listed of stream.list(...range)) {
      const batch = batchNamed(`/${listed.name}`);
      if (batch === undefined || isOwn(batch)) yield listed;
    }
  },
}));

const common = { hasArchive: true, mode: 'sync', budgetSeeds: 20 } as const;

export const archiveBugs: readonly PlantedBug[] = [
  {
    ...common,
    name: 'uncommitted records archived',
    what: 'a sender reads its log past the commit point',
    breaks: 'A1',
    faults: ['slow disk', 'link between nodes cut'],
    ports: sendsWholeFile,
  },
  {
    ...common,
    name: 'archive goes on from a lost record',
    what: 'after a failover a sender continues from an archived record that its own log lacks',
    breaks: 'A1',
    mode: 'async',
    faults: ['active lost ahead in the archive'],
    ports: goesOnFromArchiveEnd,
  },
  {
    ...common,
    name: 'expired base takes its chunks along',
    what: 'expiring a base deletes chunks that a later base shares',
    breaks: 'A2',
    faults: ['move'],
    ports: removesChunksWithBase,
  },
  {
    ...common,
    name: 'refused batch counts as archived',
    what: 'a sender ignores the response to a batch upload',
    breaks: 'A3',
    faults: ['store full'],
    ports: believesFullStore,
  },
  {
    ...common,
    name: 'batch dated by the wall clock alone',
    what: 'a batch gives the wall clock as its monotonic clock, which hides jumps',
    breaks: 'A2',
    faults: ['clock wrong for a while'],
    ports: statesWallClockOnly,
  },
  {
    ...common,
    name: 'bases expire by their dates',
    what: 'bases expire by their wall-clock dates',
    breaks: 'A2',
    faults: ['clock wrong for a while'],
    ports: expiresByDate,
  },
  {
    ...common,
    name: 'foreign batches ignored',
    what: 'a sender ignores archived records that its log lacks',
    breaks: 'A1',
    faults: ['move', 'all rolled back'],
    register: 'votes',
    ports: ignoresForeignBatches,
  },
];
