import assert from 'node:assert/strict';
import { test } from 'node:test';
import { makeLsn } from '../base/lsn.ts';
import { isProblem } from '../base/problem.ts';
import { Packs } from './bodies/packs.ts';
import { Database } from './database/database.ts';
import { MIGRATIONS } from './database/migrations.ts';
import { decodeFact, encodeFact } from './facts.ts';
import { Queries } from './queries.ts';
import { Replayer } from './replay.ts';
import { MemoryPacks } from './testing/memory-packs.ts';
import { makeMailbox, makeWorld, newDelivery, SIGNATURE } from './testing/store-world.ts';

const PEOPLE = 'anna@bücher.test';
const DNS = 'anna@xn--bcher-kva.test';

test('address forms: a mailbox made in either form of its domain: found, reached and taken in both', async () => {
  for (const made of [PEOPLE, DNS]) {
    const { store } = makeWorld();
    const { mailbox } = await makeMailbox(store, made);
    assert.equal(mailbox.address, made, 'it is called as the administrator wrote it');
    for (const address of [PEOPLE, DNS, 'ANNA@BU\u0308CHER.test', 'Anna@XN--bcher-KVA.test']) {
      assert.equal(store.mailboxByAddress(address)?.id, mailbox.id, address);
      await assert.rejects(makeMailbox(store, address), (error) => isProblem(error, 'MailboxExists'));
    }
    const results = await store.deliver(newDelivery(1, [PEOPLE, DNS]));
    assert.deepEqual(
      results.map(({ outcome }) => outcome),
      ['delivered', 'delivered'],
    );
    assert.equal(store.uids(store.folderByName(mailbox.id, 'INBOX')?.id ?? 0).length, 1, 'once');
  }
});

/** As the first release stored mailboxes: the key of each is its address as it was written. */
async function storedByFirstRelease(addresses: readonly string[]): Promise<Queries> {
  const { store, journal } = makeWorld();
  for (const index of addresses.keys()) await makeMailbox(store, `${index}@example.test`);
  const database = new Database({ path: ':memory:', signature: SIGNATURE });
  const replayer = new Replayer({ database, packs: new Packs(new MemoryPacks(), 4_096) });
  for (const [index, { kind, payload }] of journal.records.slice(MIGRATIONS.length).entries()) {
    const fact = decodeFact(kind, payload);
    const address = addresses[index] ?? '';
    assert.equal(fact.type, 'MailboxCreated');
    replayer.apply({
      lsn: makeLsn(1, index + 1),
      ...encodeFact({ ...fact, address, addressKey: address } as typeof fact),
    });
  }
  return new Queries(database);
}

test('address forms: a mailbox that the first release stored in either form: found by both', async () => {
  for (const stored of [PEOPLE, DNS]) {
    const queries = await storedByFirstRelease([stored]);
    for (const address of [PEOPLE, DNS]) assert.equal(queries.mailboxByAddress(address)?.address, stored);
  }
});

test('address forms: two mailboxes that the first release let be made in both forms: each found by its own', async () => {
  const queries = await storedByFirstRelease([PEOPLE, DNS]);
  assert.equal(queries.mailboxByAddress(PEOPLE)?.address, PEOPLE);
  assert.equal(queries.mailboxByAddress(DNS)?.address, DNS);
  assert.equal(queries.mailboxByAddress('Anna@XN--BCHER-kva.test')?.address, DNS);
});
