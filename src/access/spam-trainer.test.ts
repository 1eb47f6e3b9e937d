import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '../base/logger.ts';
import type { WebResponse } from '../base/wire/web-request.ts';
import { Client, literal, makeWorld } from './imap/testing/imap-world.ts';
import { trainingLimits } from './limits.ts';
import { type SpamController, SpamTrainer } from './spam-trainer.ts';

const LEARNED = { status: 200, headers: {}, text: '{"success":true}' };

async function begin(
  answer: () => Promise<WebResponse>,
  controller = (): SpamController | undefined => ({ url: 'http://filter.test', password: undefined }),
) {
  const paths: string[] = [];
  const post = ({ url }: { url: string }) => {
    paths.push(new URL(url).pathname);
    return answer();
  };
  const teacher = new SpamTrainer({ controller, post, logger: silentLogger });
  const client = new Client(await makeWorld(), { teacher });
  const file = async (command: string, from: string, to: string, count = 1): Promise<string[]> => {
    const messages = ` ${literal('Subject: x\r\n\r\ny\r\n')}`.repeat(count);
    await client.say(`a CREATE "${from}"`, `b CREATE "${to}"`, `c APPEND "${from}"${messages}`, `d SELECT "${from}"`);
    assert.match(await client.say(`e ${command} ${count === 1 ? '*' : '1:*'} "${to}"`), /^e OK /m);
    await client.settle();
    return paths.splice(0);
  };
  return { teacher, file };
}

test('teaching: into Junk is spam, out of it is ham; throwing away and sorting teach nothing', async () => {
  const { file } = await begin(async () => LEARNED);
  for (const command of ['MOVE', 'COPY', 'UID MOVE', 'UID COPY']) {
    for (const from of ['INBOX', 'Trash']) assert.deepEqual(await file(command, from, 'Junk'), ['/learnspam']);
    for (const to of ['INBOX', 'Archive/2026']) assert.deepEqual(await file(command, 'Junk', to), ['/learnham']);
    for (const to of ['Trash', 'Trash/old', 'Deleted Items', 'Junk', 'Junk/old', 'Spam'])
      assert.deepEqual(await file(command, 'Junk', to), [], to);
    assert.deepEqual(await file(command, 'INBOX', 'Trash'), []);
  }
});

test('teaching: the controller is silent: the command is answered, and what has no room is counted', async () => {
  const { promise, resolve } = Promise.withResolvers<WebResponse>();
  const { teacher, file } = await begin(() => promise);
  assert.equal((await file('MOVE', 'INBOX', 'Junk', trainingLimits.waitingOfMailbox + 3)).length, 1);
  resolve(LEARNED);
  await file('MOVE', 'INBOX', 'Trash');
  assert.deepEqual(teacher.counts(), { taught: trainingLimits.waitingOfMailbox, declined: 0, failed: 0, dropped: 3 });
});

test('teaching: no controller: nothing; one whose password cannot be read fails the lesson alone', async () => {
  for (const [controller, failed] of [
    [() => undefined, 0],
    [() => assert.fail('no key'), 1],
  ] as const) {
    const { teacher, file } = await begin(async () => LEARNED, controller);
    assert.deepEqual(await file('MOVE', 'INBOX', 'Junk'), []);
    assert.deepEqual(teacher.counts(), { taught: 0, declined: 0, failed, dropped: 0 });
  }
});
