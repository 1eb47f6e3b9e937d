import assert from 'node:assert/strict';
import { test } from 'node:test';
import { begun, sendMessage } from '../testing/reception-dialogue.ts';
import { ReceptionStory } from '../testing/reception-story.ts';
import { wasDeliveredToAll } from './delivery-loop.ts';

test('was delivered: by the field in front, in any spelling of the address; not by the text', () => {
  const message = Buffer.from(
    'Received: x\r\nDelivered-To: Anna+shop@Example.com\r\nSubject: x\r\n\r\nDelivered-To: bo@x\r\n',
  );
  assert.equal(wasDeliveredToAll(message, ['anna+shop@example.COM']), true);
  assert.equal(wasDeliveredToAll(message, ['anna+shop@example.com', 'bo@x']), false);
  assert.equal(wasDeliveredToAll(message, ['anna@example.com']), false);
  assert.equal(wasDeliveredToAll(message, []), false);
});

test('was delivered: mail that somebody outside sends back: refused at the first round', async () => {
  const story = await new ReceptionStory('smtp').start();
  const client = await begun(story);
  const send = (to: string) => sendMessage(client, 'Delivered-To: anna@example.com\r\nSubject: x\r\n\r\nx', [to]);
  assert.match(await send('Anna@example.com'), /^554 5\.4\.6 /);
  assert.match(await send('bernd@example.com'), /^250 /);
  await story.stop();
});
