/** A storage group whose users have Sieve scripts, and helpers to inspect it. */
import { SeededRandom } from '../../base/random.ts';
import { flagNames } from '../../mail/flags.ts';
import { parseMessage } from '../../mail/message/mime.ts';
import { encodeStructure } from '../../mail/message/structure/structure-codec.ts';
import { withActive, withScript } from '../../mail/sieve/script-set.ts';
import { REQUIRE_ALL } from '../../mail/sieve/testing/made-scripts.ts';
import type { Delivery } from '../../mail/transit/delivery.ts';
import { Packs } from '../bodies/packs.ts';
import { Database } from '../database/database.ts';
import { ALL_MAILBOXES } from '../mailbox-state.ts';
import { Replayer } from '../replay.ts';
import { MemoryJournal } from './memory-journal.ts';
import { MemoryPacks } from './memory-packs.ts';
import { mountStore } from './mount-store.ts';
import { makeMailbox, makeWorld, newDelivery, SIGNATURE, TestClock, type World } from './store-world.ts';

export const ANNA = 'anna@example.test';
export const BO = 'bo@example.test';
export const STRANGER = 'carl@elsewhere.test';

export const CONNECTOR = { name: 'out', addressSpaces: ['*'], smartHosts: [], isEnabled: true };

/**
 * Creates Anna, Bo and an outbound route. `scripts` has the active scripts by address, without `require`; '' is the
 * organisation.
 */
export async function rulesWorld(scripts: Readonly<Record<string, string>>): Promise<World> {
  const world = makeWorld({ packBytes: 1 << 24 });
  for (const address of new Set([ANNA, BO, ...Object.keys(scripts).filter(Boolean)]))
    await makeMailbox(world.store, address);
  await world.store.outbox.settings.set('connector/out', Buffer.from(JSON.stringify(CONNECTOR)));
  for (const [address, text] of Object.entries(scripts)) await setScript(world, address, text);
  return world;
}

export function idOf({ store }: World, address: string): number {
  return address === '' ? ALL_MAILBOXES : (store.mailboxByAddress(address)?.id ?? -1);
}

export function setScript(world: World, address: string, text: string, name = 'main'): Promise<void> {
  return world.store.scripts.change(idOf(world, address), (before) => {
    const scripts = withScript(before, name, `${REQUIRE_ALL}\n${text}`);
    return name === 'main' ? withActive(scripts, name) : scripts;
  });
}

export interface Letter extends Partial<Delivery> {
  readonly header?: string;
  readonly body?: string;
}

/** A delivery, by default from the stranger to Anna. */
export function letter(id: number, { header = '', body = 'Hello.', ...rest }: Letter = {}): Delivery {
  const { sender = STRANGER, recipients = [ANNA] } = rest;
  const fields = `${header}From: ${sender}\r\nTo: ${recipients.join(', ')}\r\nSubject: letter ${id}\r\nMessage-ID: <${id}@x>`;
  const bytes = Buffer.from(`${fields}\r\n\r\n${body}\r\n`);
  return newDelivery(id, recipients, { sender, bytes, structure: encodeStructure(parseMessage(bytes)), ...rest });
}

/** Folder, subject and flags of each message. */
export function mailOf(world: World, address: string): readonly string[] {
  const { store } = world;
  return store.folders(idOf(world, address)).flatMap(({ id, name }) =>
    store.messages(id, 1, 1e9, 1_000).map(({ bodyId, flags, keywords }) => {
      return [`${name}:`, store.structure(bodyId).envelope.subject, ...flagNames(flags), ...keywords].join(' ');
    }),
  );
}

export function outboxOf({ store: { outbox } }: World) {
  return outbox.idsBehind(0, 1_000).flatMap((id) => {
    const [message, contents] = [outbox.message(id), outbox.contents(id)];
    if (message === undefined || contents === undefined) return [];
    const to = message.recipients.map(({ address }) => address);
    return { ...message, place: id, to, trace: contents.trace ?? '', bytes: contents.read(0, contents.sizeBytes) };
  });
}

/** Acts as a hub: delivers the outbox's mail for local users until none is left. */
export async function sendOn(world: World): Promise<number> {
  for (let count = 0; ; count++) {
    const next = outboxOf(world).find(({ to }) => to.every((address) => address.endsWith('@example.test')));
    if (next === undefined) return count;
    const { place, originalId = '', acceptedMs, sender, to: recipients, bytes } = next;
    const trace = next.trace.replace(/\n.*\t.*/g, '');
    const structure = encodeStructure(parseMessage(bytes));
    const deliveryId = Buffer.from(originalId, 'hex');
    await world.store.deliver({ deliveryId, acceptedMs, sender, recipients, trace, bytes, structure });
    await world.store.outbox.change(place, () => undefined);
  }
}

/** Another copy, which has the first `count` records, becomes active. */
export function takenOver({ journal: { records } }: World, count = records.length): World {
  const journal = new MemoryJournal({ epoch: 2 });
  const [device, clock] = [new MemoryPacks(), new TestClock()];
  const [database, packs] = [new Database({ path: ':memory:', signature: SIGNATURE }), new Packs(device, 1 << 24)];
  const replayer = new Replayer({ database, packs });
  for (const record of records.slice(0, count)) replayer.apply(record);
  const store = mountStore({ database, packs, journal, clock, random: new SeededRandom(2) });
  return { database, packs, clock, device, journal, store };
}
