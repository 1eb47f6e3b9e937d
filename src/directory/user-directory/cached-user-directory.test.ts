import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Problem } from '../../base/problem.ts';
import { memorySiblings } from '../../base/shared/testing/memory-siblings.ts';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { directoryLimits } from '../../copy-api/limits.ts';
import { CachedUserDirectory } from './cached-user-directory.ts';
import type { DirectoryMatch, DirectoryUser, LoginNames, UserDirectory } from './user-directory.ts';

const ANNA: DirectoryUser = { id: 'anna', addresses: ['anna@example.com'], displayName: 'Anna' };

/** A fake user directory that counts its requests. */
class Elsewhere implements UserDirectory {
  password = 'secret';
  isAway = false;
  asked = 0;
  readonly groupOf = new Map<string, number>();

  async resolve(address: string): Promise<DirectoryMatch | undefined> {
    this.#ask();
    const size = this.groupOf.get(address);
    if (size !== undefined) return { kind: 'group', members: Array.from({ length: size }, () => ANNA) };
    return address === 'anna@example.com' ? { kind: 'person', person: ANNA } : undefined;
  }

  async verify({ user }: LoginNames, password: string): Promise<DirectoryUser | 'wrong' | undefined> {
    this.#ask();
    if (user !== 'anna') return undefined;
    return password === this.password ? ANNA : 'wrong';
  }

  #ask(): void {
    this.asked += 1;
    if (this.isAway) throw new Problem('DirectoryAway', 'Cannot ask the directory', { temporary: true });
  }
}

function world() {
  const clock = new ManualClock();
  const elsewhere = new Elsewhere();
  const people = new CachedUserDirectory(elsewhere, clock);
  const verify = (password: string) => people.verify({ user: 'anna', address: 'anna@example.com' }, password);
  return { clock, elsewhere, people, verify };
}

test('people: asked again within a minute: the directory is left alone; later it is asked', async () => {
  const { clock, elsewhere, people, verify } = world();
  for (let round = 0; round < 3; round++) {
    assert.equal(await verify('secret'), ANNA);
    assert.equal(await verify('old'), 'wrong', 'a telephone with an old password locks nobody out');
    assert.equal((await people.resolve('anna@example.com'))?.kind, 'person');
    assert.equal(await people.resolve('nobody@example.com'), undefined);
  }
  assert.equal(elsewhere.asked, 4);
  await clock.advance(directoryLimits.userFreshMs);
  await verify('secret');
  assert.equal(elsewhere.asked, 5);
});

test('people: the directory is away: who was known goes on, who was not is told to wait, and hours later everybody', async () => {
  const { clock, elsewhere, people, verify } = world();
  await verify('secret');
  await people.resolve('anna@example.com');
  await people.resolve('nobody@example.com');
  elsewhere.isAway = true;
  await clock.advance(directoryLimits.userFreshMs);
  assert.equal(await verify('secret'), ANNA);
  assert.equal((await people.resolve('ANNA@example.com'))?.kind, 'person');
  await assert.rejects(verify('guess'), { code: 'DirectoryAway' });
  await assert.rejects(people.resolve('nobody@example.com'), { code: 'DirectoryAway' }, 'he may be there by now');
  await clock.advance(directoryLimits.userCacheMs);
  await assert.rejects(verify('secret'), { code: 'DirectoryAway' });
});

test('people: a new password: the old one is refused a minute later, and stays so while the directory is away', async () => {
  const { clock, elsewhere, verify } = world();
  await verify('secret');
  elsewhere.password = 'new';
  assert.equal(await verify('new'), ANNA);
  await clock.advance(directoryLimits.userFreshMs);
  assert.equal(await verify('secret'), 'wrong');
  assert.equal(await verify('new'), ANNA);
  elsewhere.isAway = true;
  await clock.advance(directoryLimits.userFreshMs);
  assert.equal(await verify('secret'), 'wrong');
  assert.equal(await verify('new'), ANNA);
});

test('people: more than there is room for: what was heard longest ago is forgotten first', async () => {
  const { elsewhere, people } = world();
  const size = directoryLimits.maxCachedUsers / 2 - 1;
  for (const name of ['a', 'b', 'c']) elsewhere.groupOf.set(`${name}@example.com`, size);
  for (const name of ['a', 'b', 'c', 'c', 'b', 'a']) await people.resolve(`${name}@example.com`);
  assert.equal(elsewhere.asked, 4);
});

test('people: parallel logins: share one bind for each password', async () => {
  const { elsewhere, verify } = world();
  assert.deepEqual(await Promise.all(['old', 'secret', 'old', 'old'].map(verify)), ['wrong', ANNA, 'wrong', 'wrong']);
  assert.equal(elsewhere.asked, 2);
});

test('people: sibling processes: an old password is tried once, and a known one works at all of them in an outage', async () => {
  const { clock, elsewhere } = world();
  const sibling = memorySiblings(clock);
  const verify = (password: string, scope = 'settings') =>
    new CachedUserDirectory(elsewhere, clock, sibling(), scope).verify({ user: 'anna', address: '' }, password);
  const atOnce = Promise.all([verify('old'), verify('old'), verify('old')]);
  await clock.advance(100);
  assert.deepEqual([await atOnce, elsewhere.asked], [['wrong', 'wrong', 'wrong'], 1]);
  await verify('secret');
  elsewhere.isAway = true;
  await clock.advance(directoryLimits.userFreshMs);
  assert.equal(await verify('secret'), ANNA);
  await assert.rejects(verify('secret', 'other settings'), { code: 'DirectoryAway' });
});
