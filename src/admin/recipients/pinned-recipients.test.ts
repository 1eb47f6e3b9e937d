import assert from 'node:assert/strict';
import { test } from 'node:test';
import { call } from '../../base/wire/method.ts';
import { PINNED_METHODS, pinnedRequest } from '../../copy-api/accounts/mailbox-change.ts';
import { handlersOver } from '../../mailbox/testing/handlers.ts';
import { GROUP } from '../testing/fake-cluster.ts';
import { hostingWorld } from '../testing/hosting-world.ts';
import { pinningRecipients } from './pinned-recipients.ts';

const [ANNA, BO] = ['anna@own.test', 'bo@own.test'];

/** `run` gives Anna's address to a newcomer just after the command has found her, by `free`. */
async function changingHands() {
  const { cluster, hoster, first, second } = hostingWorld();
  for (const address of [ANNA, BO]) await hoster('New-Mailbox', { Identity: address, StorageGroup: GROUP });
  const id = first.mailboxByAddress(ANNA)?.id ?? 0;
  const run = (command: string, parameters: object, free?: () => Promise<void>) => {
    let meanwhile = free;
    cluster.askActiveCopy = pinningRecipients(async (group, method, request) => {
      const handlers = handlersOver(group === GROUP ? first : second);
      const ask = async (name: string, body: Uint8Array) =>
        Buffer.from((await handlers[name]?.(Buffer.from(body), 'node1')) ?? []);
      const response = await call({ ask }, method, request);
      if (meanwhile === undefined || group !== GROUP || method.name !== 'named-mailboxes') return response;
      await meanwhile();
      meanwhile = undefined;
      await first.createMailbox({ address: ANNA, displayName: '', credential: null });
      return response;
    });
    return hoster(command, { ...parameters });
  };
  const rename = () => first.recipients.rename(id, { address: 'berg@own.test', removed: [ANNA] });
  return { first, id, run, rename };
}

test('pinned recipients: an address changes hands during a command: it acts on the mailbox that it has found', async () => {
  const commands = [
    ['Add-MailboxPermission', { Identity: ANNA, User: BO }],
    ['Add-ADPermission', { Identity: ANNA, User: BO }],
    ['New-AppPassword', { Identity: ANNA, Name: 'Phone' }],
    ['Set-SieveScript', { Identity: 'main', Mailbox: ANNA, Script: 'keep;' }],
    ['Remove-Mailbox', { Identity: ANNA }],
  ] as const;
  for (const [command, parameters] of commands) {
    const { first, id, run, rename } = await changingHands();
    const { recipients, scripts } = first;
    const changes = (each: number): number =>
      [
        recipients.access.delegates(each),
        recipients.senders(each),
        recipients.access.appPasswords(each),
        scripts.of(each),
      ].flat().length + Number(first.mailboxById(each) === undefined);
    await run(command, parameters, rename);
    assert.deepEqual([changes(id), changes(first.mailboxByAddress(ANNA)?.id ?? 0)], [1, 0], command);
  }
});

test('pinned recipients: the mailbox is removed during a command: it is refused, and the newcomer stays', async () => {
  const { first, id, run } = await changingHands();
  const removal = run('Remove-Mailbox', { Identity: ANNA }, () => first.recipients.remove(id));
  await assert.rejects(removal, { code: 'MailboxNotFound', message: /while the command ran/ });
  assert.ok(first.mailboxByAddress(ANNA));
});

test('pinned recipients: the wrapper opens no method to a role that may not call it directly', () => {
  for (const { name, callers } of PINNED_METHODS) assert.deepEqual(callers, pinnedRequest.callers, name);
});

test('pinned recipients: every method that a command pins: has a handler', async () => {
  const handlers = handlersOver(hostingWorld().first);
  const ask = async (name: string, body: Uint8Array) =>
    Buffer.from((await handlers[name]?.(Buffer.from(body), 'node1')) ?? []);
  for (const { name: method } of PINNED_METHODS)
    await assert.rejects(
      call({ ask }, pinnedRequest, { guid: 'a', method, question: {} }),
      { code: 'MailboxNotFound' },
      method,
    );
});
