import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { test } from 'node:test';
import { silentLogger } from '../base/logger.ts';
import { isProblem } from '../base/problem.ts';
import { SeededRandom } from '../base/random.ts';
import { ManualClock, settle } from '../base/testing/manual-clock.ts';
import { directoryLimits } from '../copy-api/limits.ts';
import { Authenticator } from '../directory/login/authentication.ts';
import { loginCredential } from '../directory/login/login-credential.ts';
import { OrganisationDirectory } from '../integrations/ldap/organisation-directory.ts';
import { Copies } from '../mailbox/testing/copies.ts';
import { MemoryStore } from '../mailbox/testing/memory-store.ts';
import { wantsScram } from './role-parts.ts';

test('role parts: SCRAM is switched on, and all have keys: announced only while it is known that there is no LDAP', async (t) => {
  const away = createServer((socket) => socket.destroy());
  await once(away.listen(0, '127.0.0.1'), 'listening');
  t.after(() => away.close());
  const servers = [`ldap://127.0.0.1:${(away.address() as AddressInfo).port}`];
  const ldap = { servers, baseDn: 'dc=test', user: null, password: null, filter: null, authority: null };
  const [clock, random, store] = [new ManualClock(), new SeededRandom(3), new MemoryStore([])];
  store.add('anna@example.test', await loginCredential('secret', true, random));
  const copies = new Copies(clock);
  const parts = { finders: [copies.finder()], clock, random, logger: silentLogger };
  copies.activate('node1', store);
  await settle();
  const people = new OrganisationDirectory(parts);
  t.after(() => people.close());
  const { scram } = new Authenticator({ ...parts, wantsScram: () => wantsScram({ offersScram: true }, people) });
  const isOffered = async (): Promise<boolean> => {
    scram.isOffered();
    await settle();
    return scram.isOffered();
  };
  const isOfferedWith = async (settings: object | null): Promise<boolean> => {
    await store.outbox.settings.set('people', settings && Buffer.from(JSON.stringify(settings)));
    await clock.advance(directoryLimits.userDirectorySettingsMs + 1);
    await people.resolve('bo@example.test').catch((error: unknown) => assert.ok(isProblem(error, 'DirectoryAway')));
    return isOffered();
  };
  assert.equal(await isOffered(), false, 'nobody knows yet');
  assert.equal(await isOfferedWith(null), true);
  assert.equal(await isOfferedWith({ ...ldap, requiresTls: false }), false, 'even if it does not answer');
  assert.equal(await isOfferedWith(null), true);
});
