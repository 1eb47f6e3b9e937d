/** The rolling upgrade of docs/operations/upgrade.md with the code of each release, on real processes under load. */
import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { HIGHEST_LEVEL } from '../../src/base/format-levels.ts';
import { programVersion } from '../../src/tools/shell/command-line.ts';
import { Demo, HUB, otherNode } from './demo.ts';
import { Load } from './load.ts';
import { HOLDFAST } from './program.ts';
import { releasedProgram, skipWithout } from './released-program.ts';
import { waitFor } from './wait.ts';

/** On a busy machine a lease may run out at any time, so nobody knows who serves before. */
async function serveOn(demo: Demo, TargetMachine: string): Promise<void> {
  await waitFor(`${TargetMachine} serves`, async () => {
    if ((await demo.waitUntilHealthy()) === TargetMachine) return true;
    await demo.cmdlet('Move-ClusteredMailboxServer', { Identity: 'mbx01', TargetMachine, MoveComment: 'upgrade' });
    return undefined;
  });
}

/** What Get-ClusterVersion shows for a host of each release, oldest first. */
const RELEASES = [
  { commit: 'c0bb041', shown: { SoftwareVersion: '0.1.0', HighestLevel: 1 } },
  { commit: '95774a1', shown: { SoftwareVersion: '0.2.0', HighestLevel: 6 } },
  { commit: 'c177deaa', shown: { SoftwareVersion: '0.2.0', HighestLevel: 7 } },
  { commit: 'dbcddf6e', shown: { SoftwareVersion: '0.4.0', HighestLevel: 8 } },
];

/** The arguments of `test` for each release, oldest first. */
export const upgradeTests = RELEASES.map(({ commit, shown }) => ({
  name: `side by side: hosts of ${commit} and of this version: each takes over from the other, one goes back, the level rises last, and nothing is lost`,
  options: skipWithout(commit),
  run: (t: TestContext) => upgrade(t, releasedProgram(t, commit), shown),
}));

async function upgrade(t: TestContext, first: string, release: { HighestLevel: number }): Promise<void> {
  const demo = await Demo.start({ program: first });
  t.after(() => demo.stop());
  const old = await demo.waitUntilHealthy();
  const upgraded = otherNode(old);
  const load = new Load(demo, 7);
  t.after(() => load.end());
  const startAgain = async (host: string, program: string): Promise<void> => {
    await demo.startHost(host, program);
    await load.progress();
    await demo.waitUntilHealthy();
  };
  const failOver = async (host: string, program: string): Promise<void> => {
    await serveOn(demo, host);
    await demo.kill(host);
    await load.progress();
    await startAgain(host, program);
  };
  load.start();
  await load.progress();
  await demo.stopHost(upgraded);
  await startAgain(upgraded, HOLDFAST);
  const versions = await demo.cmdlet('Get-ClusterVersion');
  assert.partialDeepStrictEqual(versions, [{ Name: old, ...release }]);
  assert.partialDeepStrictEqual(versions, [{ Name: upgraded, HighestLevel: HIGHEST_LEVEL }]);
  await assert.rejects(demo.cmdlet('Set-ClusterVersion'), { code: /^FormatLevelNot/ });
  await failOver(old, first);
  await serveOn(demo, upgraded);
  // What the new version has stored, the earlier one serves.
  await failOver(upgraded, first);
  await serveOn(demo, upgraded);
  await failOver(upgraded, HOLDFAST);
  await serveOn(demo, upgraded);
  await demo.stopHost(old);
  await startAgain(old, HOLDFAST);
  const canRaise = release.HighestLevel < HIGHEST_LEVEL;
  if (canRaise) await assert.rejects(demo.cmdlet('Set-ClusterVersion'), /hub1 runs a version that does not read it/);
  await demo.stopHost(HUB);
  await startAgain(HUB, HOLDFAST);
  const lock = { Identity: load.users[0]?.address, AccountDisabled: true };
  if (release.HighestLevel < 7) await assert.rejects(demo.cmdlet('Set-Mailbox', lock), /Set-ClusterVersion/);
  if (canRaise) await demo.cmdlet('Set-ClusterVersion');
  for (const row of await demo.cmdlet('Get-ClusterVersion')) {
    assert.partialDeepStrictEqual(row, { SoftwareVersion: programVersion(), FormatLevel: HIGHEST_LEVEL });
    assert.match(String(row['Build']), /^[0-9a-f]{16}$/);
  }
  await load.progress();
  await failOver(upgraded, HOLDFAST);
  await load.assertNothingLost();
}
