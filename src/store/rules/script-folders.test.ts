import assert from 'node:assert/strict';
import { test } from 'node:test';
import { digestApplied } from '../digest.ts';
import { ANYONE } from '../mailbox-state.ts';
import { granteeById } from '../testing/grantees.ts';
import { ANNA, BO, idOf, letter, mailOf, rulesWorld, setScript, takenOver } from '../testing/rules-world.ts';
import type { World } from '../testing/store-world.ts';

const INFO = 'info@other.test';
const SHARED = `Other Users/${INFO}/INBOX`;
const NOTICE = 'INBOX: Your mail rules failed';

function share(world: World, granteeId: number, rights: string): Promise<void> {
  const inbox = world.store.folderByName(idOf(world, INFO), 'INBOX') ?? assert.fail();
  return world.store.settings.setRights(inbox.id, { ...granteeById(world.store, granteeId), rights });
}

const namesOf = (world: World, address: string) => world.store.folders(idOf(world, address)).map(({ name }) => name);

test('fileinto a shared folder: two rules and the envelope lead there, and the hub tries again: each files once', async () => {
  const script = `fileinto :flags "\\\\Seen \\\\Deleted work" "${SHARED}";`;
  const world = await rulesWorld({ [ANNA]: script, [BO]: script, [INFO]: '' });
  await share(world, idOf(world, ANNA), 'lrsi');
  await share(world, idOf(world, BO), 'lrwi');
  await world.store.deliver(letter(1, { recipients: [ANNA, BO, INFO] }));
  assert.equal(digestApplied(takenOver(world).database).sha256, digestApplied(world.database).sha256);
  await world.store.deliver(letter(2));
  const next = takenOver(world);
  for (const again of [letter(1, { recipients: [ANNA, BO, INFO] }), letter(2), letter(2, { recipients: [INFO] })])
    await next.store.deliver(again);
  const filed = ['1 \\Seen', '1 work', '1', '2 \\Seen', '2'].map((each) => `INBOX: letter ${each}`);
  assert.deepEqual([mailOf(next, INFO), mailOf(next, ANNA), mailOf(next, BO)], [filed, [], []]);
});

test("fileinto a shared folder: the right is gone, or the owner is full: the message stays in the user's inbox", async () => {
  const script = `if mailboxexists "${SHARED}" { addflag "exists"; } fileinto :copy "Archive";`;
  const world = await rulesWorld({ [ANNA]: `fileinto :create "${SHARED}";`, [BO]: script, [INFO]: '' });
  const before = namesOf(world, ANNA);
  await share(world, ANYONE, 'lr');
  await world.store.deliver(letter(1, { recipients: [ANNA, BO] }));
  await share(world, ANYONE, 'lri');
  await world.store.settings.setLimits(idOf(world, INFO), { messages: 1 });
  for (const id of [2, 3]) await world.store.deliver(letter(id, { recipients: [ANNA, BO] }));
  assert.deepEqual(mailOf(world, INFO), ['INBOX: letter 2']);
  assert.deepEqual(mailOf(world, ANNA), ['INBOX: letter 1', NOTICE, 'INBOX: letter 3']);
  assert.deepEqual(
    mailOf(world, BO)
      .filter((line) => line.startsWith('Archive'))
      .slice(0, 2),
    ['Archive: letter 1', 'Archive: letter 2 exists'],
  );
  assert.deepEqual(namesOf(world, ANNA), before);
});

test("fileinto a shared folder: a right for anyone: does not reach another customer's scripts", async () => {
  const world = await rulesWorld({ [ANNA]: `fileinto "${SHARED}";`, [INFO]: '' });
  await share(world, ANYONE, 'lri');
  const site = { acceptedDomains: [], customers: () => ({ 'other.test': 'Other' }) };
  await world.store.deliver(letter(1), { site });
  assert.deepEqual([mailOf(world, INFO), mailOf(world, ANNA)], [[], ['INBOX: letter 1', NOTICE]]);
});

test("fileinto :create below Other Users: creates the folder in the owner's mailbox with the right k, and never a private one", async () => {
  const world = await rulesWorld({ [INFO]: '' });
  const [own, theirs] = [namesOf(world, ANNA), namesOf(world, INFO)];
  await share(world, idOf(world, ANNA), 'lri');
  const below = ['', '/nobody@example.test/x', `/${INFO}`, `/${ANNA}/x`, `/${INFO}/Top`, `/${INFO}/INBOX/New`];
  for (const [id, name] of below.entries()) {
    await setScript(world, ANNA, `fileinto :create "Other Users${name}";`);
    await world.store.deliver(letter(id));
  }
  assert.deepEqual([namesOf(world, ANNA), namesOf(world, INFO)], [own, theirs]);
  await share(world, idOf(world, ANNA), 'lrik');
  await world.store.deliver(letter(9));
  assert.deepEqual(mailOf(world, INFO), ['INBOX/New: letter 9']);
  assert.ok(world.store.subscriptions(idOf(world, ANNA)).includes(`${SHARED}/New`));
});
