import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../base/random.ts';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { hashPassword } from '../../directory/login/password-hash.ts';
import { PasswordVerifier } from './password-verifier.ts';

test('own passwords: right at once; each wrong one takes longer, and one is tried at a time', async () => {
  const [clock, random] = [new ManualClock(), new SeededRandom(1)];
  const passwords = new PasswordVerifier({ clock, random });
  const anna = { name: 'anna', phc: await hashPassword('twelve letters', random) };
  assert.equal(await passwords.isRight('twelve letters', anna), true);
  const wrong = async (): Promise<number> => {
    const startMs = clock.monotonicMs();
    let isDone = false;
    const tried = passwords.isRight('wrong', anna).then((isRight) => {
      isDone = true;
      assert.equal(isRight, false);
    });
    while (!isDone) {
      await new Promise((resolve) => setImmediate(resolve));
      if (clock.pending > 0) await clock.advance(100);
    }
    await tried;
    return clock.monotonicMs() - startMs;
  };
  assert.deepEqual([await wrong(), await wrong(), await wrong()], [100, 200, 400]);
  const many = await Promise.allSettled(Array.from({ length: 20 }, () => passwords.isRight('twelve letters', anna)));
  assert.ok(many.some(({ status }) => status === 'rejected'));
});
