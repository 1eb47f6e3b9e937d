/** The witness log on real processes: the two nodes fail in turn, and are never up together. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Demo, HUB, otherNode } from '../support/demo.ts';
import { appendNumbers, numbersIn, range, signIn } from '../support/numbered-mail.ts';
import { processOf } from '../support/role-processes.ts';

const BODY_BYTES = 2_000;

let demo: Demo;

before(async () => {
  demo = await Demo.start({ users: 1 });
});
after(() => demo?.stop());

test('witness log: the nodes fail in turn, five times: each serves everything that the other has acknowledged', async () => {
  let active = await demo.waitUntilHealthy();
  assert.equal(processOf(demo.processGroup(HUB), 'keeper'), undefined, 'a healthy pair needs no keeper');
  await demo.kill(otherNode(active));
  for (let turn = 0; turn < 5; turn++) {
    const client = await signIn(demo);
    await appendNumbers(client, range(10 * turn + 1, 10 * turn + 10), BODY_BYTES);
    await demo.kill(active);
    active = otherNode(active);
    await demo.startHost(active);
    assert.equal(await demo.waitForActive(), active);
    assert.deepEqual(await numbersIn(await signIn(demo), 'INBOX', BODY_BYTES), range(1, 10 * turn + 10));
  }
  await demo.startHost(otherNode(active));
  await demo.waitUntilHealthy();
});
