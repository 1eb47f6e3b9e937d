/** The profiles of OpenLDAP's users, on their way into two real storage groups. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { silentLogger } from '../../src/base/logger.ts';
import { MIB } from '../../src/base/units.ts';
import { peopleWorld } from '../../src/directory/testing/people-world.ts';
import { ProfileImporter } from '../../src/directory/user-directory/profile-importer.ts';
import { LdapDirectory } from '../../src/integrations/ldap/ldap-directory.ts';
import { ldapLimits } from '../../src/integrations/ldap/limits.ts';
import { MAX_PHOTO_BYTES } from '../../src/mail/limits.ts';
import { photoOf } from '../../src/mail/testing/photos.ts';
import { machineClock } from '../../src/platform/process/machine.ts';
import { move } from '../../src/store/testing/store-moves.ts';
import { BASE_DN, baseEntries, DirectoryServer, personEntry, READER } from '../support/directory-server.ts';
import { skipWithout } from '../support/skip-without.ts';

const skip = skipWithout(['slapd', 'ldapsearch']);
const ANNA = 'anna@example.test';
const TEXTS = { title: 'Buyer', department: 'Einkauf Süd', company: 'Example', office: 'B 12', phone: '+49 30 1' };

async function start(t: TestContext) {
  const server = await DirectoryServer.start([
    ...baseEntries(),
    personEntry('anna', {
      objectClass: ['inetOrgPerson', 'extensibleObject'],
      title: 'Buyer',
      ou: 'Einkauf\r\nSüd',
      o: 'Example',
      roomNumber: 'B 12',
      telephoneNumber: '+49 30 1',
      homePhone: '+49 30 2',
    }),
    personEntry('bo', { title: 'x'.repeat(500) }),
  ]);
  t.after(() => server.stop());
  const settings = { servers: [server.url], baseDn: BASE_DN, ...READER, filter: null, requiresTls: true };
  const limits = { ...ldapLimits, maxResponseBytes: MIB };
  const ldap = new LdapDirectory({ ...settings, authority: server.authority }, machineClock, limits);
  t.after(() => ldap.close());
  const world = await peopleWorld(ldap);
  for (const address of [ANNA, 'bo@example.test']) await world.mailTo(address);
  const importer = new ProfileImporter(silentLogger);
  let photoReads = 0;
  const sync = () =>
    importer.run(world.finders, async (address) => {
      const entry = await ldap.profileOf(address);
      return entry && { ...entry, readPhotos: () => entry.readPhotos().finally(() => photoReads++) };
    });
  /** A value is in Base64, and null deletes the attribute. */
  const edit = async (values: Readonly<Record<string, string | null>>, uid = 'anna') => {
    const changes = Object.entries(values).map(
      ([name, value]) => `replace: ${name}\n${value === null ? '' : `${name}:: ${value}\n`}-\n`,
    );
    await server.change(`dn: uid=${uid},${BASE_DN}\nchangetype: modify\n${changes.join('')}`);
    await sync();
  };
  const stored = (address = ANNA, { store } = world.first.world) => {
    const id = store.mailboxByAddress(address)?.id ?? 0;
    const { photo: _, ...texts } = store.recipients.profiles.of(id) ?? {};
    return { texts, photo: store.recipients.profiles.photoOf(id), isHidden: store.settings.of(id).isHidden };
  };
  const { store, journal } = world.first.world;
  const anna = store.mailboxByAddress(ANNA) ?? assert.fail();
  return { world, store, anna, sync, edit, stored, work: () => [journal.records.length, photoReads] };
}

test('directory profiles: imported twice: the second time reads no photo and writes nothing', { skip }, async (t) => {
  const { sync, edit, stored, work } = await start(t);
  await edit({ jpegPhoto: photoOf(1) });
  assert.deepEqual(stored(), { texts: TEXTS, photo: photoOf(1), isHidden: undefined });
  assert.equal(stored('bo@example.test').texts.title, 'x'.repeat(128));
  const before = work();
  await sync();
  assert.deepEqual(work(), before);
});

test('directory profiles: changes on both sides, and a move: the latest of each field wins', { skip }, async (t) => {
  const { world, store, anna, edit, stored } = await start(t);
  await edit({ jpegPhoto: photoOf(1), msExchHideFromAddressLists: btoa('TRUE') });
  assert.equal(stored().isHidden, true);
  await store.recipients.change(anna.id, { profile: { texts: { title: 'Own', office: 'Own' }, photo: photoOf(2) } });
  await move(store, world.second.world.store, anna.guid);
  await edit({ title: btoa('Head'), telephoneNumber: null, msExchHideFromAddressLists: null });
  const { phone: _, ...others } = TEXTS;
  const texts = { ...others, title: 'Head', office: 'Own' };
  assert.deepEqual(stored(ANNA, world.second.world), { texts, photo: photoOf(2), isHidden: undefined });
  for (const jpegPhoto of [photoOf(3), null]) {
    await edit({ jpegPhoto });
    assert.equal(stored(ANNA, world.second.world).photo, jpegPhoto ?? '');
  }
});

test('directory profiles: an unusable photo: the texts and the other users are imported', { skip }, async (t) => {
  const { edit, stored } = await start(t);
  for (const [at, jpegPhoto] of [btoa('<svg/>'), photoOf(1, MAX_PHOTO_BYTES + 1), photoOf(1, 2 * MIB)].entries()) {
    await edit({ jpegPhoto, mobile: btoa(`${at}`) });
    await edit({ jpegPhoto: photoOf(at) }, 'bo');
    assert.deepEqual([stored().texts.mobilePhone, stored().photo], [`${at}`, '']);
    assert.equal(stored('bo@example.test').photo, photoOf(at));
  }
});

test("directory profiles: a local password, or the address is another user's: it stays", { skip }, async (t) => {
  const { store, anna, edit, stored } = await start(t);
  await edit({ mail: btoa('berg@example.test') });
  await edit({ mail: btoa(ANNA) }, 'bo');
  assert.deepEqual(stored().texts, {});
  await edit({ mail: btoa('bo@example.test') }, 'bo');
  await store.setCredential(anna.id, '$hash');
  await edit({ mail: btoa(ANNA) });
  assert.deepEqual(stored().texts, {});
});
