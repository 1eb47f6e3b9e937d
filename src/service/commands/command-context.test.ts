import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hostMethods } from '../../admin/host-methods.ts';
import { silentLogger } from '../../base/logger.ts';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { changeRegister } from '../../cluster/register/change-register.ts';
import type { ChangeOutcome, Decide, Register } from '../../cluster/register/register.ts';
import type { RegisterDocument } from '../../cluster/register/register-document.ts';
import { documentOf } from '../../cluster/testing/documents.ts';
import { type CommandContextOptions, CommandContexts } from './command-context.ts';
import { viewLimits } from './register-view.ts';

/** A host without copies, whose register counts its ballots and peeks. */
function openHost(document: RegisterDocument = documentOf()) {
  const register = { document, hasQuorum: true, ballots: 0, peeks: 0 };
  const change = async (decide: Decide): Promise<ChangeOutcome> => {
    register.ballots += 1;
    if (!register.hasQuorum) return { kind: 'unavailable', reason: '' };
    const next = decide(register.document);
    register.document = next ?? register.document;
    return { kind: next === undefined ? 'unchanged' : 'changed', document: register.document };
  };
  const peek = async () => {
    register.peeks += 1;
    return { document: register.document };
  };
  const changeElsewhere = (): void => {
    register.document = raised(register.document);
  };
  const clock = new ManualClock();
  const options = {
    dataFolder: 'unused',
    config: { host: 'hub1', hosts: [], clients: {}, clusteredMailboxServer: { storageGroups: [] } },
    // Only nodes start their cluster service.
    cluster: { status: () => ({ document: undefined }) },
    register: { change, peek, places: [] },
    links: { ask: async (_host: string, method: unknown) => (method === hostMethods.nudge ? changeElsewhere() : []) },
    network: { connect: (endpoint: string) => Promise.reject(new Error(`connects to ${endpoint}`)) },
    settings: { written: Promise.resolve() },
    onChanged: () => undefined,
    clock,
    logger: silentLogger,
  };
  return {
    contexts: new CommandContexts(options as unknown as CommandContextOptions),
    register,
    changeElsewhere,
    clock,
  };
}

function raised(document: RegisterDocument): RegisterDocument {
  return { ...document, version: document.version + 1 };
}

test('commands: a password is set at a host without copies: it gets keys for SCRAM where that is on', async () => {
  const credential = (offersScram: boolean): Promise<string> =>
    openHost({ ...documentOf(), imap: { offersScram } })
      .contexts.forCommand()
      .loginCredential('secret');
  assert.ok((await credential(true)).length > (await credential(false)).length);
});

test('commands: many uses of the register: one read, and the next command sees a change by another host', async () => {
  const { contexts, register, changeElsewhere } = openHost();
  const context = contexts.forCommand();
  await Promise.all([context.register(), context.copyReports()]);
  await context.register();
  assert.deepEqual([register.ballots, register.peeks], [1, 0]);
  changeElsewhere();
  assert.equal(await contexts.forCommand().register(), register.document);
});

test('commands: a change after a read: is decided on the current register, and its result needs no read', async () => {
  const { contexts, register, changeElsewhere } = openHost();
  const context = contexts.forCommand();
  const { version } = await context.register();
  changeElsewhere();
  await context.changeRegister(raised);
  assert.equal((await context.register()).version, version + 2);
  assert.equal(register.ballots, 2);
});

test('commands: a request to a host, a wait, or a long run: the register is read again afterwards', async () => {
  const { contexts, register, changeElsewhere, clock } = openHost();
  const context = contexts.forCommand();
  await context.register();
  for (const step of [
    () => context.askHost('node1', hostMethods.nudge, undefined),
    () => context.untilRegister(() => true),
    () => context.untilFacts(() => true),
    () => context.changeRegister(() => undefined),
    () => clock.advance(viewLimits.commandMs),
  ]) {
    changeElsewhere();
    await step();
    assert.equal(await context.register(), register.document, String(step));
  }
});

test('commands: no quorum: each command says so, and a failed read is not kept', async () => {
  const { contexts, register } = openHost();
  await contexts.forCommand().register();
  register.hasQuorum = false;
  const context = contexts.forCommand();
  await assert.rejects(context.register(), { code: 'NoQuorum' });
  await assert.rejects(context.askActiveCopy('any', hostMethods.ping, undefined), { code: 'NoQuorum' });
  register.hasQuorum = true;
  assert.equal(await context.register(), register.document);
});

test('commands: one load of a page: its queries share a read, but no change, other load or late query does', async () => {
  const { contexts, register, changeElsewhere, clock } = openHost();
  const query = (pageLoad: string, isReadOnly = true) => contexts.forCommand(undefined, { isReadOnly, pageLoad });
  await Promise.all([query('a').register(), query('a').copyReports()]);
  await query('a').askHost('node1', hostMethods.nudge, undefined);
  await clock.advance(viewLimits.pageMs - 1);
  await query('a').register();
  assert.equal(register.ballots, 1);
  changeElsewhere();
  assert.equal(await query('a', false).register(), register.document);
  assert.equal(await query('b').register(), register.document);
  await clock.advance(1);
  assert.equal(await query('a').register(), register.document);
});

test('commands: a background task: takes no ballot, and peeks once', async () => {
  const { contexts, register } = openHost();
  const context = contexts.forBackground();
  await Promise.all([context.register(), context.copyReports()]);
  await assert.rejects(context.askActiveCopy('absent', hostMethods.ping, undefined), { code: 'NotActive' });
  assert.deepEqual([register.ballots, register.peeks], [0, 1]);
});

test('commands: a storage group came online since this host saw the register: a background request finds it', async () => {
  const withGroup = (group?: object) =>
    ({ ...documentOf(), storageGroups: group ? { group } : {} }) as unknown as RegisterDocument;
  for (const before of [undefined, { active: null }, { active: 'node1', mounted: false }]) {
    const { contexts, register } = openHost(withGroup({ active: 'node1' }));
    for (const seen of [withGroup(before), register.document]) {
      contexts.seen(seen);
      await assert.rejects(contexts.askInBackground('group', hostMethods.ping, undefined), /connects to node1/);
      assert.deepEqual([register.ballots, register.peeks], [0, 1]);
    }
  }
});

const SLOW = { kind: 'unavailable', reason: 'no answer within 1000 ms' } as const;
const READ = { kind: 'unchanged', document: undefined } as const;

function changeWith(...outcomes: ChangeOutcome[]): Promise<boolean> {
  const register: Register = { change: async () => outcomes.shift() ?? assert.fail(), peek: async () => undefined };
  return changeRegister(register, {}, () => undefined);
}

test('orders: a vote that is slow once: the command goes on; twice: it is refused', async () => {
  assert.equal(await changeWith(SLOW, READ), false);
  await assert.rejects(changeWith(SLOW, SLOW, READ), { code: 'NoQuorum' });
});

test('orders: a change that may have happened: is not made again', async () => {
  await assert.rejects(changeWith({ ...SLOW, kind: 'unknown' }, READ), { code: 'OutcomeUnknown' });
});
