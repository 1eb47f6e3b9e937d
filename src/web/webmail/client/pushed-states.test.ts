import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '../../../base/testing/manual-clock.ts';
import { limits } from '../limits.ts';
import { PushedStates } from './pushed-states.ts';

const ALL = { EmailDelivery: '1', Email: '1', HoldfastCollections: '1', HoldfastLabels: '1' };

async function start() {
  const [clock, tab, loads] = [new ManualClock(), { isHidden: false, isFailing: false }, [] as string[]];
  const loader = (name: string) => async (): Promise<void> => {
    loads.push(name);
    if (tab.isFailing) throw new Error('unreachable');
  };
  const caches = new Map(['own', 'shared'].map((id) => [id, { sync: loader(id), syncTo: loader(id) }]));
  const states = new PushedStates({ clock, isHidden: () => tab.isHidden, ownAccountId: () => 'own', caches });
  states.onChange({ own: ALL }, true);
  states.keepCurrent('HoldfastLabels', loader('labels'));
  states.keepCurrent('HoldfastCollections', loader('collections'));
  const loadsWithin = async (ms = 0): Promise<string[]> => {
    await clock.advance(ms);
    return loads.splice(0).sort();
  };
  await loadsWithin();
  return { tab, states, loadsWithin };
}

test('webmail states: they are pushed: a type is loaded after its change, and otherwise only after a failure', async () => {
  const { tab, states, loadsWithin } = await start();
  states.onShown();
  assert.deepEqual(await loadsWithin(10 * limits.settingsPollMs), []);
  states.onChange({ own: { HoldfastLabels: '2' } }, false);
  assert.deepEqual(await loadsWithin(), ['labels', 'own']);
  Object.assign(tab, { isFailing: true, isHidden: true });
  states.onChange({ own: { HoldfastCollections: '2' } }, false);
  tab.isFailing = false;
  assert.deepEqual(await loadsWithin(10 * limits.settingsPollMs), ['collections', 'collections']);
});

test('webmail states: a hidden tab: follows new mail and calendars, and catches up when it is shown', async () => {
  const { tab, states, loadsWithin } = await start();
  tab.isHidden = true;
  states.onChange({ own: { Email: '2', HoldfastLabels: '2' }, shared: { EmailDelivery: '2' } }, false);
  assert.deepEqual(await loadsWithin(), []);
  states.onChange({ own: { EmailDelivery: '2', HoldfastCollections: '2' } }, true);
  assert.deepEqual(await loadsWithin(), ['collections', 'own']);
  tab.isHidden = false;
  states.onShown();
  assert.deepEqual(await loadsWithin(), ['labels', 'own', 'shared']);
});

test('webmail states: a failover to the last release, of the copy or the front end: the tab polls', async () => {
  for (const isComplete of [false, true]) {
    const { states, loadsWithin } = await start();
    states.onChange({ own: isComplete ? { Email: '1' } : { HoldfastLabels: '', HoldfastCollections: '' } }, isComplete);
    await loadsWithin();
    assert.deepEqual(await loadsWithin(limits.settingsPollMs), ['collections', 'labels']);
    states.onChange({ own: ALL }, false);
    await loadsWithin();
    assert.deepEqual(await loadsWithin(10 * limits.settingsPollMs), []);
  }
});
