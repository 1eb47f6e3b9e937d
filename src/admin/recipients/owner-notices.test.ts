/** Which commands and requests notify the owner of a mailbox (store/notices). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeBody } from '../../base/wire/method.ts';
import { moveMailbox } from '../../directory/testing/login-world.ts';
import { handlersOver } from '../../mailbox/testing/handlers.ts';
import type { StorageGroup } from '../../store/storage-group.ts';
import { beginSession } from '../../store/testing/store-world.ts';
import { hostingWorld } from '../testing/hosting-world.ts';

const [ANNA, BO, CARA] = ['anna@own.test', 'bo@own.test', 'cara@own.test'];

function inboxOf(store: StorageGroup): readonly string[] {
  const inbox = store.folderByName(store.mailboxByAddress(ANNA)?.id ?? 0, 'INBOX') ?? assert.fail();
  return store.messages(inbox.id, 1, 1e9, 100).map(({ bodyId }) => store.body(bodyId).toString());
}

async function story() {
  const world = hostingWorld();
  const { first, second } = world;
  const make = (store: StorageGroup, address: string) =>
    store.createMailbox({ address, displayName: '', credential: null });
  const [anna] = [await make(first, ANNA), await make(first, BO), await make(second, CARA)];
  const request = (method: string, body: object) => handlersOver(first)[method]?.(encodeBody(body), 'node1');
  return { ...world, anna, request };
}

test('owner notices: commands: a reset, an app password and each new target are reported, and nothing else', async () => {
  const { first, customer } = await story();
  const script = { Mailbox: ANNA, Identity: 'desk', Script: `redirect "${BO}";`, Active: true };
  const steps: readonly (readonly [string, object, RegExp?])[] = [
    ['Set-Mailbox', { Password: 'the first password' }],
    ['Set-Mailbox', { Password: 'the second password' }, /Subject: Your password was changed/],
    ['New-AppPassword', { Name: 'Scanner' }, /"Scanner"/],
    ['Set-Mailbox', { ForwardingAddress: BO }, /to <bo@own.test>/],
    ['Set-Mailbox', { ForwardingAddress: BO, DeliverToMailboxAndForward: true }],
    ['Set-Mailbox', { ForwardingAddress: CARA, Password: 'the third password' }, /new password.*\r\n.*<cara@own.test>/],
    ['Set-Mailbox', { ForwardingAddress: CARA, DisplayName: 'Anna', AccountDisabled: true }],
    ['Set-SieveScript', script, /to <bo@own.test>/],
    ['Add-MailboxPermission', { User: BO }],
    ['Set-Mailbox', { Type: 'Shared' }],
  ];
  for (const [command, parameters, expected] of steps) {
    const before = inboxOf(first).length;
    await customer(command, { Identity: ANNA, ...parameters });
    const added = inboxOf(first).slice(before);
    assert.equal(added.length, expected ? 1 : 0, `${command} ${JSON.stringify(parameters)}`);
    for (const part of expected ? [expected, /How: by an administrator/] : []) assert.match(added[0] ?? '', part);
  }
  assert.doesNotMatch(inboxOf(first).join(), /(first|second|third) password/);
});

test('owner notices: a rehash, an imported script and a move: none', async () => {
  const { first, second, anna, request } = await story();
  await first.setCredential(anna.id, 'hash');
  await first.recipients.access.addAppPassword(anna.id, 'Phone');
  await request('set-login-keys', { address: ANNA, phc: 'hash', keys: 'keys' });
  await request('import-sieve-script', { owner: ANNA, name: 'old', text: `redirect "${BO}";`, isActive: true });
  assert.deepEqual([first.mailboxById(anna.id)?.credential, first.scripts.of(anna.id).length], ['hash keys', 1]);
  assert.deepEqual(inboxOf(first), []);
  await moveMailbox(anna.guid, first, second);
  assert.deepEqual(inboxOf(second), []);
});

test("owner notices: the owner's own requests: name the self-service page", async () => {
  const { first, anna, request } = await story();
  await first.setCredential(anna.id, 'hash');
  const session = await beginSession(first, anna.id);
  for (const [method, question] of Object.entries({
    'set-simple-rules': { forwarding: { isOn: true, to: [BO], keepsCopy: false } },
    'add-app-password': { name: 'Phone' },
    'add-passkey': { id: 'a', name: 'Key', site: 'own.test', publicKey: 'b' },
    'set-credential': { credential: 'another hash' },
  }))
    await request('as-owner', { owner: { guid: anna.guid, phc: 'hash', session }, method, question });
  assert.equal(inboxOf(first).filter((text) => text.includes('How: on the self-service page')).length, 4);
});
