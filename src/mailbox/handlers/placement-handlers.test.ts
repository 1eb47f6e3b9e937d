import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { directoryLimits as limits } from '../../copy-api/limits.ts';
import { PlacementClaims } from '../../copy-api/recipients/placement-claims.ts';
import { placementMethods } from '../../copy-api/recipients/placement-methods.ts';
import { makeWorld, newMessage } from '../../store/testing/store-world.ts';
import { handlersOver } from '../testing/handlers.ts';

test('census: mailboxes by domain in any form, without groups; a removed one takes room and is not counted', async () => {
  const { store } = makeWorld();
  const make = (address: string) => store.createMailbox({ address, displayName: '', credential: null });
  for (const address of ['anna@Bücher.test', 'bo@xn--bcher-kva.test', '"c@y"@a.test']) await make(address);
  await store.recipients.createGroup({ address: 'all@a.test', displayName: '' }, []);
  const { id } = await make('gone@a.test');
  await store.append(store.folderByName(id, 'INBOX')!.id, [newMessage('hello')]);
  const { usedBytes } = store.settings.quota(id);
  await store.recipients.remove(id);
  const response = await handlersOver(store)['census']!(Buffer.from('{}'), 'hub');
  assert.ok(usedBytes > 0);
  assert.deepEqual(placementMethods.census.response.decode(Buffer.from(response)), {
    mailboxes: 3,
    usedBytes,
    domains: [
      ['bücher.test', 2],
      ['a.test', 1],
    ],
  });
});

test('claims: the first one holds until it is old, or pushed out by too many others', async () => {
  const clock = new ManualClock();
  const claims = new PlacementClaims(clock);
  const claim = (address: string, storageGroup: string) => claims.claim([{ address, storageGroup, over: null }])[0];
  assert.deepEqual([claim('anna@a.test', 'First'), claim('Anna@A.test', 'Second')], ['First', 'First']);
  await clock.advance(limits.placeClaimMs);
  assert.equal(claim('anna@a.test', 'Second'), 'Second');
  for (let index = 0; index < limits.maxPlaceClaims; index++) claim(`user${index}@a.test`, 'First');
  assert.equal(claim('anna@a.test', 'Third'), 'Third');
});
