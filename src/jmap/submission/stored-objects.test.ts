/** The states of a mailbox's stored identities and submissions. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { move } from '../../store/testing/store-moves.ts';
import { JmapWorld } from '../testing/jmap-world.ts';

for (const type of ['Identity', 'EmailSubmission'])
  test(`${type}/changes: a failover: ends a surviving state only if it is lossy, also after a move`, async (t) => {
    const world = await JmapWorld.start(t);
    const jo = await world.addUser('jo@example.org');
    await jo.call('Identity/get', {});
    const { state } = await jo.call(`${type}/get`, {});
    const errorSince = async (sinceState: string) => (await jo.call(`${type}/changes`, { sinceState })).type;
    world.failOver();
    assert.equal(await errorSince(state), undefined);
    await jo.store.createFolder(jo.mailbox.id, 'Lost');
    world.failOver(1);
    const { state: renewed } = await jo.call(`${type}/get`, {});
    await move(jo.store, world.groups[1].store, jo.user.guid);
    assert.deepEqual([await errorSince(state), await errorSince(renewed)], ['cannotCalculateChanges', undefined]);
  });
