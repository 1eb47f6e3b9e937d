import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GROUP } from '../admin/testing/fake-cluster.ts';
import { hostingWorld } from '../admin/testing/hosting-world.ts';
import { Problem, temporaryProblem } from '../base/problem.ts';
import { SeededRandom } from '../base/random.ts';
import { call, type Method } from '../base/wire/method.ts';
import { davMethods } from '../dav/protocol.ts';
import { handlersOver } from '../mailbox/testing/handlers.ts';
import type { StorageGroup } from '../store/storage-group.ts';
import { makeWorld, newDelivery, TestClock } from '../store/testing/store-world.ts';
import { MailboxMove, type MoveJob } from './mailbox-moves.ts';

const [ANNA, BO, INFO] = ['anna@own.test', 'bo@own.test', 'info@own.test'] as const;
const GROUPS = [GROUP, 'Second', 'Third'] as const;

const newStore = (seed: number) => makeWorld({ seed }).store;

/** The real commands and moves on three stores. Anna, who has the alias INFO, is in the first. */
const { announceRemoval } = davMethods;

async function story() {
  const { cluster, first, second, hoster, customer } = hostingWorld();
  cluster.others = { Second: cluster.group, Third: cluster.group };
  cluster.server = { ...cluster.server, storageGroups: [...GROUPS] };
  const stores: Record<string, StorageGroup> = { [GROUP]: first, Second: second, Third: newStore(3) };
  const hooks = { before: async (_group: string, _method: string): Promise<void> => undefined };
  const askOf =
    (group: string) =>
    <Q, A>(method: Method<Q, A>, request: Q): Promise<A> => {
      const ask = async (name: string, body: Uint8Array) => {
        await hooks.before(group, name);
        // These stores have no calendars.
        if (name === announceRemoval.name) return Buffer.from(announceRemoval.response.encode({ meetings: 0 }));
        return Buffer.from(
          (await handlersOver(stores[group]!)[name]?.(Buffer.from(body), 'node1')) ?? assert.fail(name),
        );
      };
      return call({ ask }, method, request);
    };
  cluster.askActiveCopy = (group, method, request) => askOf(group)(method, request);
  const runMove = (order: MoveJob) => {
    // Records of any kind bring the target's LSN past the source's, as a new epoch does.
    const passSource = async () => {
      for (let count = 0; count < 10; count++) await stores[order.to]?.settings.setLimits(0, { messages: 1_000 });
    };
    const port = { askSource: askOf(order.from), askTarget: askOf(order.to), passSource, clock: new TestClock() };
    return new MailboxMove(order, port).run(() => undefined);
  };
  cluster.answerHost = async (_host, method, body) => (method === 'move-mailbox' ? runMove(body as MoveJob) : []);
  const [created] = await hoster('New-Mailbox', { Identity: ANNA, StorageGroup: GROUP });
  await hoster('Set-Mailbox', { Identity: ANNA, AddEmailAddress: [INFO] });
  const move = (to: string) => hoster('Move-Mailbox', { Identity: [ANNA], TargetDatabase: to });
  const interruptAt = async (method: string) => {
    hooks.before = async (_group, asked) => {
      if (asked === method) throw new Problem('TimedOut', 'Cannot go on: the host was stopped.');
    };
    await assert.rejects(move('Second'), { code: 'TimedOut' });
    hooks.before = async () => undefined;
  };
  const owners = (address: string) => GROUPS.filter((group) => stores[group]?.mailboxByAddress(address) !== undefined);
  const removed = () => hoster('Get-Mailbox', { SoftDeletedMailbox: true });
  const guid = String(created?.['Guid']);
  return { stores, hooks, hoster, customer, guid, move, runMove, interruptAt, owners, removed };
}

type Story = Awaited<ReturnType<typeof story>>;

/** Each prepares a command that gives `address` to a recipient in `group`. */
const COMMANDS: Record<string, (told: Story, address: string, group: string) => Promise<() => Promise<unknown>>> = {
  'New-Mailbox': async ({ hoster }, Identity, StorageGroup) => {
    return () => hoster('New-Mailbox', { Identity, StorageGroup });
  },
  'New-Mailbox -FromCsv': async ({ hoster }, address, StorageGroup) => {
    const FromCsv = `EmailAddress,OtherAddresses\nlisted.${GROUPS.indexOf(StorageGroup as never)}@own.test,${address}\n`;
    return () => hoster('New-Mailbox', { FromCsv, StorageGroup });
  },
  'New-DistributionGroup': async ({ hoster }, Identity, StorageGroup) => {
    return () => hoster('New-DistributionGroup', { Identity, StorageGroup });
  },
  'Set-Mailbox': async ({ hoster }, address, StorageGroup) => {
    const Identity = `renamed.${GROUPS.indexOf(StorageGroup as never)}@own.test`;
    await hoster('New-Mailbox', { Identity, StorageGroup });
    return () => hoster('Set-Mailbox', { Identity, AddEmailAddress: [address] });
  },
  'Connect-Mailbox': async ({ hoster }, User, StorageGroup) => {
    const Identity = `removed.${GROUPS.indexOf(StorageGroup as never)}@own.test`;
    await hoster('New-Mailbox', { Identity, StorageGroup });
    await hoster('Remove-Mailbox', { Identity });
    return () => hoster('Connect-Mailbox', { Identity, User });
  },
};

test('source of a move: there and back and on: it is not listed or connected, and the removed mailbox comes back', async () => {
  const { stores, hoster, customer, guid, move, owners, removed } = await story();
  for (const target of ['Second', GROUP, 'Third']) {
    await move(target);
    assert.deepEqual(await removed(), []);
    await assert.rejects(hoster('Connect-Mailbox', { Identity: guid, User: BO }), { code: 'MailboxNotFound' });
    await assert.rejects(hoster('Connect-Mailbox', { Identity: guid, User: BO, MoveSource: true }), /in use in/);
  }
  await stores['Third']?.deliver(newDelivery(1, [ANNA]));
  await hoster('Remove-Mailbox', { Identity: ANNA });
  assert.equal((await removed()).length, 1);
  await assert.rejects(hoster('Connect-Mailbox', { Identity: ANNA, MoveSource: true }), /removed after its move/);
  await assert.rejects(customer('Connect-Mailbox', { Identity: ANNA, MoveSource: true }));
  const [row] = await customer('Connect-Mailbox', { Identity: ANNA });
  assert.deepEqual([owners(ANNA), owners(INFO), row?.['ItemCount']], [['Third'], ['Third'], 1]);
});

test('source of a move: the mailbox was removed or has moved on: repeating the move does not revive the old copy', async () => {
  for (const next of ['Remove', 'Move']) {
    const { hoster, guid, move, runMove, owners, removed } = await story();
    await move('Second');
    await (next === 'Move' ? move('Third') : hoster('Remove-Mailbox', { Identity: ANNA }));
    if (next === 'Remove') await assert.rejects(move('Second'), { code: 'MailboxNotFound' });
    await assert.rejects(runMove({ guid, from: GROUP, to: 'Second', endsTies: false }), { code: 'MailboxNotFound' });
    assert.deepEqual([owners(ANNA), (await removed()).length], next === 'Move' ? [['Third'], 0] : [[], 1]);
  }
});

test('source of a move: the target has lost the mailbox: -MoveSource restores it once every storage group says so', async () => {
  const { stores, hooks, hoster, move, owners } = await story();
  await move('Second');
  stores['Second'] = newStore(4);
  const connect = () => hoster('Connect-Mailbox', { Identity: ANNA, MoveSource: true });
  hooks.before = async (group) => {
    if (group === 'Third') throw temporaryProblem('NotActive', 'Cannot ask Third.');
  };
  await assert.rejects(connect(), { code: 'NotActive' });
  hooks.before = async () => undefined;
  await connect();
  assert.deepEqual([owners(ANNA), owners(INFO)], [[GROUP], [GROUP]]);
  await hoster('Set-Mailbox', { Identity: ANNA, RemoveEmailAddress: [INFO] });
  assert.equal(stores[GROUP]?.recipients.refusal(INFO, 1), 'MailboxUnknown', 'its mail is no longer sent after it');
});

test('unique addresses: a mailbox is between two storage groups: nothing takes its addresses, and the move ends', async () => {
  const told = await story();
  const { hooks, hoster, move, interruptAt, owners } = told;
  await interruptAt('arrive-mailbox');
  for (const [name, prepare] of Object.entries(COMMANDS))
    for (const group of GROUPS)
      await assert.rejects((await prepare(told, INFO, group))(), { code: 'AddressTaken' }, name);
  const request = { address: ANNA, displayName: '', credential: null };
  await assert.rejects(told.stores['Second']!.createMailbox(request), { code: 'AddressTaken' });
  await assert.rejects(hoster('Connect-Mailbox', { Identity: ANNA, MoveSource: true }), /unfinished/);
  for (const silent of [GROUP, 'Second']) {
    hooks.before = async (group) => {
      if (group === silent) throw temporaryProblem('NotActive', 'Cannot ask it.');
    };
    await assert.rejects(hoster('New-Mailbox', { Identity: ANNA, StorageGroup: 'Third' }), { code: 'AddressUnsure' });
  }
  hooks.before = async () => undefined;
  await move('Second');
  assert.deepEqual([owners(ANNA), owners(INFO)], [['Second'], ['Second']]);
});

test('unfinished move: neither of its storage groups can be removed', async () => {
  const { hoster, interruptAt } = await story();
  await interruptAt('arrive-mailbox');
  for (const Identity of [GROUP, 'Second'])
    await assert.rejects(
      hoster('Remove-StorageGroup', { Identity, Force: true }),
      /move of anna@own.test is unfinished/,
    );
});

test('unique addresses: a move was given up and its mailbox removed: the addresses are free, also in the target', async () => {
  const { hoster, interruptAt, owners } = await story();
  await interruptAt('leave-mailbox');
  await assert.rejects(hoster('New-Mailbox', { Identity: ANNA, StorageGroup: 'Second' }), { code: 'AddressTaken' });
  await hoster('Remove-Mailbox', { Identity: ANNA });
  await hoster('New-Mailbox', { Identity: ANNA, StorageGroup: 'Second' });
  await hoster('New-Mailbox', { Identity: INFO, StorageGroup: 'Third' });
  assert.deepEqual([owners(ANNA), owners(INFO)], [['Second'], ['Third']]);
});

test('unique addresses: a whole move passes between two requests of a command: the command finds the address', async () => {
  for (const [from, to] of [
    [GROUP, 'Second'],
    ['Second', GROUP],
  ] as const) {
    const { hooks, hoster, move, owners } = await story();
    await move(from);
    hooks.before = async (group, method) => {
      if (group !== 'Second' || method !== 'claim-addresses') return;
      hooks.before = async () => undefined;
      await move(to).catch((error: unknown) => assert.equal((error as Problem).code, 'Busy'));
    };
    await assert.rejects(hoster('New-Mailbox', { Identity: ANNA, StorageGroup: 'Third' }), { code: 'AddressTaken' });
    assert.equal(owners(ANNA).length, 1);
  }
});

test('unique addresses: two commands want one address in two storage groups, in any order of requests: one gets it', async () => {
  const kinds = Object.entries(COMMANDS);
  for (let seed = 0; seed < kinds.length ** 2; seed++) {
    const random = new SeededRandom(seed);
    const told = await story();
    const [[oneName, one], [otherName, other]] = [kinds[seed % kinds.length]!, kinds[Math.floor(seed / kinds.length)]!];
    const commands = [await one(told, BO, GROUPS[seed % 3]!), await other(told, BO, GROUPS[(seed + 1) % 3]!)];
    told.hooks.before = async () => {
      for (let turns = random.below(30); turns > 0; turns--) await Promise.resolve();
    };
    const results = await Promise.allSettled(commands.map((command) => command()));
    const passed = results.filter(({ status }) => status === 'fulfilled').length;
    assert.deepEqual([passed, told.owners(BO).length], [1, 1], `seed ${seed}: ${oneName}, ${otherName}`);
    for (const store of Object.values(told.stores)) assert.equal(store.recipients.claims.isClaimed(BO), false);
  }
});

test('unique addresses: an alias of a removed mailbox was taken in another storage group: it comes back without it', async () => {
  for (const taken of [INFO, 'anna@rival.test']) {
    const { hoster, customer, owners } = await story();
    await hoster('Set-Mailbox', { Identity: ANNA, AddEmailAddress: [BO, 'anna@rival.test'] });
    await hoster('Remove-Mailbox', { Identity: ANNA });
    await hoster('New-Mailbox', { Identity: taken, StorageGroup: 'Second' });
    await customer('Connect-Mailbox', { Identity: ANNA });
    assert.deepEqual([ANNA, BO, taken].map(owners), [[GROUP], [GROUP], ['Second']]);
  }
});
