import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { DAY_MS, HOUR_MS } from '../../src/base/units.ts';
import { conversions } from '../../src/cluster/register/upgrade.ts';
import { Demo, NODES } from '../support/demo.ts';
import { hostGroups } from '../support/end-demo.ts';
import { freePortBase } from '../support/free-ports.ts';
import { lastWords } from '../support/last-words.ts';
import { demoFolder, holdfast } from '../support/lost-site.ts';
import { HOLDFAST } from '../support/program.ts';
import {
  assertClientsSeeTheSame,
  assertDescribed,
  assertIdentities,
  assertRescued,
  assertUpgraded,
  has,
  releaseDay,
  releases,
  unpack,
} from '../support/released-cluster.ts';
import { LAST_RELEASE } from '../support/released-program.ts';
import { waitFor } from '../support/wait.ts';

const KILLER = fileURLToPath(new URL('../support/kill-at-step.cjs', import.meta.url));

function killsIn(folder: string): readonly string[] {
  return readdirSync(folder).flatMap((name) => /^killed after (.*)/.exec(name)?.[1] ?? []);
}

async function runUntilKilled(folder: string, { NODE_OPTIONS }: NodeJS.ProcessEnv): Promise<void> {
  const before = killsIn(folder).length;
  const env = { ...process.env, NODE_OPTIONS: `${NODE_OPTIONS} --require "${KILLER}"`, HOLDFAST_KILLED_DEMO: folder };
  const words = ['demo', '--data', folder, '--port', `${await freePortBase()}`, '--users', '0', '--doors', 'hub'];
  const demo = spawn(HOLDFAST, words, { env, stdio: 'ignore' });
  const ended = once(demo, 'exit');
  try {
    const isKilled = () => killsIn(folder).length > before && hostGroups(folder).length === 0;
    await waitFor('the hosts are killed at the next step', async () => isKilled() || undefined);
  } catch (cause) {
    throw new Error(`No step followed ${killsIn(folder).join(', ')}\n${lastWords(folder)}`, { cause });
  } finally {
    demo.kill('SIGKILL');
    await ended;
  }
}

async function restored(t: TestContext, release: string): Promise<string> {
  const [archive, site] = [unpack(t, release, 'archive'), demoFolder()];
  const words = ['restore-cluster', '--from', join(archive, 'store'), '--key', join(archive, 'key'), '--to', site];
  await holdfast(words, releaseDay(release).env);
  return site;
}

for (const release of releases) {
  for (const name of ['demo', 'killed', 'witness-log', 'archive'].filter((each) => has(release, `${each}.tar.xz`))) {
    test(`lift: ${name} of ${release}: killed after every step: ends whole, with its protections on`, async (t) => {
      const isRestored = name === 'archive';
      const folder = isRestored ? await restored(t, release) : unpack(t, release, name);
      const isRolling = release === LAST_RELEASE;
      // The upgrade from the last release finishes by itself a day after this start.
      if (isRolling && !isRestored) await runUntilKilled(folder, releaseDay(release, -DAY_MS - HOUR_MS).env);
      const steps = [
        ...(isRestored ? [] : ['level']),
        // The passive copy of a restored cluster is seeded with the migrated database.
        ...(isRolling ? [] : NODES.slice(0, isRestored ? 1 : 2).map((node) => `migration on ${node}`)),
        ...conversions,
      ];
      while (!steps.every((step) => killsIn(folder).includes(step)))
        await runUntilKilled(folder, releaseDay(release).env);

      const demo = await Demo.start({ users: 0, env: releaseDay(release).env, takeover: 'long' }, folder);
      t.after(() => demo.stop());
      await assertUpgraded(demo);
      // A node that takes over before it has compared its log with the other's skips UIDs.
      await assertClientsSeeTheSame(demo, release, true);
      if (name === 'witness-log') return await assertRescued(demo);
      if (has(release, 'described.json')) await assertDescribed(demo, release);
      if (has(release, 'identities.json')) await assertIdentities(demo, release);
    });
  }
}
