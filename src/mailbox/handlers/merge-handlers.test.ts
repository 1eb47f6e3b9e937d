import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encode } from '../../base/binary.ts';
import { messageMethods } from '../../copy-api/mailboxes/message-methods.ts';
import { makeMailbox, makeWorld, newMessage } from '../../store/testing/store-world.ts';
import { handlersOver } from '../testing/handlers.ts';
import { messageImport } from './merge-handlers.ts';

test('import: a message of 8 MB with many parts: it is parsed in several turns', async (t) => {
  const { store } = makeWorld({ packBytes: 1 << 24 });
  const { mailbox, inbox } = await makeMailbox(store, 'ada@example.test');
  const part = `--b\r\n\r\n${'A line of text.\r\n'.repeat(500)}`;
  const bytes = Buffer.from(`Content-Type: multipart/mixed; boundary=b\r\n\r\n${part.repeat(1_000)}--b--\r\n`);
  const messages = [{ ...newMessage(''), bytes, source: { sender: null, trace: null } }];
  const request = encode(messageImport, { address: mailbox.address, folderName: 'INBOX', messages });
  const yieldTurn = t.mock.fn(async () => undefined);
  await handlersOver(store, yieldTurn)[messageMethods.importMessages.name]?.(request, 'node1');
  assert.equal(store.uids(inbox.id).length, 1);
  assert.ok(yieldTurn.mock.callCount() >= 7, `${yieldTurn.mock.callCount()} turns`);
});
