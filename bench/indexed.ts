/** Waits for the content indexes. They lag when mail that would take days to arrive is delivered within a minute. */
import { type DemoCluster, pause } from './demo-cluster.ts';
import { whole } from './table.ts';

const INDEX_LOOKS = 6;

export async function indexed(cluster: {
  rowsOf(command: string): Promise<readonly Readonly<Record<string, unknown>>[]>;
}): Promise<void> {
  const startMs = performance.now();
  // The backlog is reported with each commit of the database, so a single report of zero is not enough.
  let doneMs = performance.now();
  for (let idle = 0; idle < INDEX_LOOKS;) {
    await pause(1_000);
    const rows = await cluster.rowsOf('Get-ContentIndexStatus');
    const isDone = rows.every((row) => row['ContentIndexBacklog'] === 0);
    idle = isDone ? idle + 1 : 0;
    if (!isDone) doneMs = performance.now();
  }
  const seconds = whole((doneMs - startMs) / 1_000);
  process.stdout.write(`The content indexes were done ${seconds} s after the last message\n`);
}

/** Waits until the index of every copy is in that state. */
export async function untilIndexesAre(
  cluster: DemoCluster,
  state: string,
  lookMs: number,
  limitMs: number,
): Promise<void> {
  for (const deadlineMs = performance.now() + limitMs; performance.now() < deadlineMs;) {
    const rows = await cluster.rowsOf('Get-ContentIndexStatus');
    if (rows.every((row) => row['ContentIndexState'] === state)) return;
    await pause(lookMs);
  }
  throw new Error(`the content indexes do not become ${state}`);
}
