import assert from 'node:assert/strict';
import { test } from 'node:test';
import { JmapWorld } from './testing/jmap-world.ts';

test('JMAP: an upload: survives a failover', async (t) => {
  const world = await JmapWorld.start(t);
  const jo = await world.addUser('jo@example.org');
  assert.equal((await jo.call('Core/echo', { a: 1 })).a, 1);
  const blobId = await jo.upload('hello');
  world.failOver();
  assert.equal(String(await jo.download(blobId)), 'hello');
});
