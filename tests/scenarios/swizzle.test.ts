import { test } from 'node:test';
import { SeededRandom } from '../../src/base/random.ts';
import { sampled } from '../../src/base/testing/sample.ts';
import { swizzle } from '../../src/sim/faults/swizzle.ts';
import { scenario } from '../../src/sim/scenario.ts';

test('N8: swizzle-clogging: some lose their network one after the other and get it back in another order: nothing is lost', async () => {
  for (let seed = 1; seed <= sampled(6); seed++) {
    await scenario(async (stage) => {
      stage.startLoad();
      for (let round = 0; round < 3; round++) {
        const end = swizzle(stage.cluster, new SeededRandom(100 * seed + round));
        await stage.sleep(1_000 * (1 + round));
        end();
        await stage.sleep(4_000);
      }
      await stage.well();
    });
  }
});
