/**
 * One user's events, tasks and cards on three clients. Two devices sync with vdirsyncer, and python3-caldav writes
 * without a pause while the active node is killed.
 */
import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { newDavAccount } from '../../support/dav/dav-account.ts';
import { PythonCaldav } from '../../support/dav/python-caldav.ts';
import { cardText, eventText, taskText } from '../../support/dav/sample-objects.ts';
import { objectsIn, Vdirsyncer } from '../../support/dav/vdirsyncer.ts';
import { waitFor } from '../../support/wait.ts';
import type { Feature } from './feature.ts';

const USER = 'sync@example.test';
const KINDS = { event: eventText, task: taskText, card: cardText };
const WRITES_AFTER_KILL = 3;

/** Edits an event, a task and a card at a time, and records in `expected` what every device must end up with. */
class Device {
  readonly client: Vdirsyncer;
  readonly addressList: string;
  readonly #calendar: string;
  readonly #contacts: string;
  readonly #expected: Map<string, string>;

  /** After the first sync of a new user, only the global address list has cards. */
  constructor(client: Vdirsyncer, expected: Map<string, string>) {
    const books = client.folders('carddav').toSorted((a, b) => objectsIn(a).size - objectsIn(b).size);
    assert.deepEqual([client.folders('caldav').length, books.length], [1, 2]);
    [this.#calendar = '', this.#contacts = '', this.addressList = ''] = [...client.folders('caldav'), ...books];
    this.client = client;
    this.#expected = expected;
  }

  get objects(): Map<string, string> {
    return objectsIn(this.#calendar, this.#contacts);
  }

  write(name: string, title: string): void {
    for (const [kind, textOf] of Object.entries(KINDS)) {
      const text = textOf(`${name}-${kind}`, title);
      writeFileSync(this.#pathOf(name, kind), text);
      this.#expected.set(`${name}-${kind}`, text);
    }
  }

  delete(name: string): void {
    for (const kind of Object.keys(KINDS)) {
      rmSync(this.#pathOf(name, kind));
      this.#expected.delete(`${name}-${kind}`);
    }
  }

  #pathOf(name: string, kind: string): string {
    return kind === 'card' ? join(this.#contacts, `${name}-card.vcf`) : join(this.#calendar, `${name}-${kind}.ics`);
  }
}

/** Only a 503 leaves the outcome open. Otherwise a 412 would mean that the server ran the write twice. */
async function create(client: PythonCaldav, uid: string, text: string): Promise<void> {
  const put = () => client.call('create', uid, text);
  const status = await put();
  if (status !== 503) return assert.equal(status, 201, uid);
  const retried = await waitFor(`${uid} is written`, () => put().then((next) => (next === 503 ? undefined : next)));
  assert.ok(retried === 201 || retried === 412, `${uid}: ${retried}`);
}

async function checkAddressList({ client, addressList }: Device): Promise<void> {
  const cards = [...objectsIn(addressList).values()];
  for (const address of [USER, 'user1@example.test'])
    assert.equal(cards.filter((card) => card.includes(`:${address}\r\n`)).length, 1, address);
  writeFileSync(join(addressList, 'added.vcf'), cardText('added', 'Added'));
  await assert.rejects(client.sync(), /403/);
}

/** It needs the storage group that the feature `rules` creates. */
export const calendarSync: Feature = async ({ t, demo }) => {
  const account = await newDavAccount(demo, USER, { StorageGroup: 'Second' });
  const expected = new Map<string, string>();
  const newDevice = async (): Promise<Device> => {
    const client = await Vdirsyncer.discover(t, account);
    await client.sync();
    return new Device(client, expected);
  };
  const [laptop, phone, writer] = await Promise.all([newDevice(), newDevice(), PythonCaldav.discover(t, account)]);
  for (const name of ['kept', 'laptop-edit', 'laptop-delete', 'phone-edit', 'phone-delete']) laptop.write(name, name);
  await laptop.client.sync();
  await phone.client.sync();
  assert.deepEqual(phone.objects, expected);

  const { token } = await writer.call('changes', null);
  for (const [name, device] of Object.entries({ laptop, phone })) {
    device.write(`${name}-new`, 'new');
    device.write(`${name}-edit`, 'edited');
    device.delete(`${name}-delete`);
  }
  let [written, limit] = [0, Number.POSITIVE_INFINITY];
  const writeNext = async (): Promise<void> => {
    const uid = `written-${written++}`;
    expected.set(uid, eventText(uid, uid));
    await create(writer, uid, eventText(uid, uid));
  };
  const keepWriting = async (): Promise<void> => {
    while (written < limit) await writeNext();
  };
  let writing: Promise<unknown>;

  return {
    beforeKill: async () => {
      await writeNext();
      writing = keepWriting().catch((error: unknown) => error);
    },
    duringFailover: async () => {
      limit = written + WRITES_AFTER_KILL;
      await waitFor('the laptop has synced', () => laptop.client.sync().then(() => true));
    },
    afterFailover: async () => {
      assert.ifError(await writing);
      await phone.client.sync();
      await laptop.client.sync();
      assert.deepEqual(laptop.objects, expected);
      assert.deepEqual(phone.objects, expected);
      const { changed, deleted } = await writer.call('changes', token);
      assert.deepEqual(changed, [...expected.keys()].filter((uid) => !/^kept-|-card$/.test(uid)).sort());
      assert.deepEqual(deleted, [
        'laptop-delete-event',
        'laptop-delete-task',
        'phone-delete-event',
        'phone-delete-task',
      ]);
      for (const { statuses } of [laptop.client, phone.client, writer]) assert.ok(!statuses.has(401));
      await checkAddressList(phone);
    },
  };
};
