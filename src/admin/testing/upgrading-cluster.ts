/** A fake cluster whose hosts all run this version, while its register is still that of an earlier release. */
import { HIGHEST_LEVEL, PREVIOUS_LEVEL } from '../../base/format-levels.ts';
import { FakeCluster } from './fake-cluster.ts';

export function upgradingCluster(formatLevel = PREVIOUS_LEVEL): FakeCluster {
  const cluster = new FakeCluster();
  const formats = { lowest: PREVIOUS_LEVEL, highest: HIGHEST_LEVEL, software: '1.0.0' };
  const hasJoined = formatLevel >= PREVIOUS_LEVEL;
  cluster.formatLevel = formatLevel;
  cluster.keepsWitnessLogs = undefined;
  cluster.transport = undefined;
  if (hasJoined)
    cluster.nodes = Object.fromEntries(
      cluster.group.copies.map((host) => [host, { incarnation: 1, lease: 1, formats }]),
    );
  cluster.answers['learn-description'] = { acceptedDomains: ['hub.test'], listsNetworks: true, faults: [] };
  cluster.answers['settle-organisation'] = { notes: [], behind: [] };
  cluster.copyAnswers['references-page'] = { owners: [], next: null };
  return cluster;
}
