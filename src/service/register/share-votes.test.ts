/** The vote on a share through the process that asks it, as a host's service does. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after } from 'node:test';
import { silentLogger } from '../../base/logger.ts';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { acceptorPortSuite } from '../../cluster/testing/acceptor.port-suite.ts';
import { acceptorFrom } from '../../cluster/votes/acceptor.ts';
import { ShareVotes } from './share-votes.ts';

const root = mkdtempSync(join(tmpdir(), 'holdfast-share-votes-'));
const shares = new ShareVotes({ clock: new ManualClock(), logger: silentLogger });
after(() => {
  shares.stop();
  rmSync(root, { recursive: true });
});

acceptorPortSuite('share, asked by a process of its own', async () => {
  const path = mkdtempSync(join(root, 'share-'));
  const files = () => readdirSync(path).map((name) => join(path, name));
  return {
    open: (identity) =>
      acceptorFrom('share', identity, (request) =>
        shares.ask({ name: 'share', clusterId: identity.clusterId, path, request }),
      ),
    wipe: async () => {
      for (const file of files()) rmSync(file);
    },
    damage: async () => {
      const file = files().sort().at(-1) ?? '';
      const bytes = readFileSync(file);
      const middle = bytes.length >> 1;
      bytes[middle] = (bytes[middle] ?? 0) ^ 1;
      writeFileSync(file, bytes);
    },
  };
});
