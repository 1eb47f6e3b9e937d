/** IMAP sessions use folders that are shared from another storage group, also through failovers and moves. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { remoteLimits } from '../../src/access/limits.ts';
import type { Reply } from '../../src/sim/clients/imap-connection.ts';
import { startWorld } from '../life-cycle/start-world.ts';
import { ImapAccess } from '../life-cycle/world/imap-access.ts';
import { STORAGE_GROUPS } from '../life-cycle/world/names.ts';
import { replace } from '../life-cycle/world/replace.ts';

const [HERE = '', THERE = ''] = STORAGE_GROUPS;
const [ANNA, BOSS, STRANGER, TEAM] = ['anna@a.test', 'boss@a.test', 'cy@b.test', 'team@a.test'];
const shared = (folder: string, owner = BOSS): string => `"Other Users/${owner}/${folder}"`;
const TRAVEL = shared('Travel');
const linesOf = ({ untagged }: Reply): string[] => untagged.map(({ line }) => line);

function literal(subject: string, lines = 1): string {
  const message = `Subject: ${subject}\r\n\r\n${`${'x'.repeat(70)}\r\n`.repeat(lines)}`;
  return `{${message.length}+}\r\n${message}`;
}

/** Anna has `rights` on Travel of the boss, who is in the other storage group. */
async function start(t: TestContext, rights = 'lrswikxte') {
  const started = await startWorld(t, [[ANNA, STRANGER], [BOSS]]);
  const { world, messagesOf } = started;
  const subjectsOf = (user: string, folder?: string) =>
    messagesOf(user, folder).map((message) => /^Subject: (.*)/.exec(message.toString())?.[1] ?? '');
  const access = new ImapAccess(world);
  // In this fixture, a crashed copy's session runs on until it finds the database closed.
  const unexpected = () => access.errors.filter((each) => !JSON.stringify(each).includes('has been finalized'));
  t.after(() => assert.deepEqual(unexpected(), []));
  const logIn = async (user: string) => {
    const line = await world.finish(access.logIn(user));
    const ask = (command: string) => world.finish(line.ask(command));
    const ok = async (command: string) => {
      const reply = await ask(command);
      assert.equal(reply.status, 'OK', `${command.slice(0, 80)}: ${reply.line} ${linesOf(reply).join()}`);
      return reply;
    };
    const others = async (command = 'LIST "" *') =>
      linesOf(await ok(command)).filter((each) => /Users\/.*\//.test(each));
    return { line, ask, ok, others };
  };
  const [anna, boss] = [await logIn(ANNA), await logIn(BOSS)];
  await boss.ok('CREATE Travel');
  await boss.ok(`APPEND Travel ${literal('Flight')}`);
  if (rights !== '') await boss.ok(`SETACL Travel ${ANNA} ${rights}`);
  const pass = (ms: number) => world.finish(new Promise<void>((resolve) => world.clock.after(ms, resolve)));
  return { ...started, subjectsOf, anna, boss, logIn, pass };
}

test('IMAP across storage groups: a shared folder is listed with its status, and nothing else of its owner', async (t) => {
  const { anna, boss } = await start(t, 'lr');
  const listed = [`* LIST (\\HasNoChildren) "/" ${TRAVEL}`, `* STATUS ${TRAVEL} (MESSAGES 1)`];
  assert.deepEqual(await anna.others('LIST "" * RETURN (STATUS (MESSAGES))'), listed);
  assert.deepEqual(linesOf(await anna.ok('LIST "" "Other Users/%"')), [
    `* LIST (\\Noselect \\HasChildren) "/" "Other Users/${BOSS}"`,
  ]);
  assert.deepEqual(linesOf(await anna.ok(`MYRIGHTS ${TRAVEL}`)), [`* MYRIGHTS ${TRAVEL} lr`]);
  assert.match(linesOf(await boss.ok('GETACL Travel')).join(), / anna@a\.test lr$/);
  for (const name of [shared('INBOX'), shared('INBOX', 'nobody@a.test')])
    for (const command of [`STATUS ${name} (MESSAGES)`, `SELECT ${name}`, `SUBSCRIBE ${name}`])
      assert.match((await anna.ask(command)).line, /NO \[NONEXISTENT\]/, command);
  for (const command of [`APPEND ${TRAVEL} ${literal('No')}`, `DELETE ${TRAVEL}`, `SETACL ${TRAVEL} anyone lr`])
    assert.match((await anna.ask(command)).line, /NO \[NOPERM\]/, command);
  assert.match((await anna.ok(`SELECT ${TRAVEL}`)).line, /READ-ONLY/);
  assert.deepEqual(await anna.others('LIST "" * RETURN (STATUS (MESSAGES))'), listed);
});

test('IMAP across storage groups: pipelined commands change between both: each runs once, where its folder is', async (t) => {
  const { world, anna, subjectsOf } = await start(t);
  await anna.ok('ENABLE QRESYNC');
  const commands = [
    'SELECT INBOX',
    `APPEND INBOX ${literal('Own')}`,
    `SELECT ${TRAVEL}`,
    'FETCH 1 (BODY[HEADER])',
    `APPEND Sent ${literal('Reply')}`,
    `CREATE ${shared('Travel/Old')}`,
    'CREATE Notes',
    'UID MOVE 1 Notes',
    'SELECT INBOX',
    `UID COPY 1 ${shared('Travel/Old')}`,
    'STORE 1 +FLAGS (\\Deleted)',
    'EXPUNGE',
  ];
  const replies = await world.finish(Promise.all(commands.map((each) => anna.line.ask(each))));
  assert.deepEqual(new Set(replies.map(({ status }) => status)), new Set(['OK']));
  const [, , selected, fetched, appended, created, , moved, , copied] = replies;
  assert.match(selected?.untagged[0]?.line ?? '', /CLOSED/);
  assert.match(fetched?.untagged[0]?.literal ?? '', /Flight/);
  assert.match(`${appended?.line} ${created?.line} ${copied?.line}`, /APPENDUID \d+ 1\].*MAILBOXID.*COPYUID \d+ 1 1\]/);
  assert.match(moved?.untagged.map(({ line }) => line).join() ?? '', /COPYUID \d+ 1 1\].*VANISHED 1/);
  const own = ['INBOX', 'Sent', 'Notes'].map((folder) => subjectsOf(ANNA, folder));
  assert.deepEqual(own, [[], ['Reply'], ['Flight']]);
  assert.deepEqual([subjectsOf(BOSS, 'Travel'), subjectsOf(BOSS, 'Travel/Old')], [[], ['Own']]);
});

test('IMAP across storage groups: large messages in several batches: bytes, flags and dates arrive', async (t) => {
  const { anna, boss, messagesOf } = await start(t);
  t.after(replace(remoteLimits, 'batchBytes', () => 1_000_000));
  const given = [9_000, 1, 20_000, 3].map(
    (lines) => `(\\Seen Work) "01-Feb-2020 10:00:00 +0000" ${literal('L', lines)}`,
  );
  await anna.ok(`APPEND INBOX ${given.join(' ')}`);
  await anna.ok(`APPEND ${TRAVEL} ${given.join(' ')}`);
  const originals = messagesOf(ANNA);
  await anna.ok('SELECT INBOX');
  assert.match(linesOf(await anna.ok(`MOVE 1:* ${TRAVEL}`)).join(), /COPYUID \d+ 1:4 6:9\]/);
  assert.deepEqual([messagesOf(ANNA), messagesOf(BOSS, 'Travel').slice(1)], [[], [...originals, ...originals]]);
  await boss.ok('EXAMINE Travel');
  assert.match(linesOf(await boss.ok('FETCH 9 (FLAGS INTERNALDATE)')).join(), /\\Seen.* Work.*1-Feb-2020 10:00:00/);
});

test('IMAP across storage groups: the target lacks the folder or the room: nothing is copied or moved', async (t) => {
  const { anna, run, subjectsOf } = await start(t);
  t.after(replace(remoteLimits, 'batchBytes', () => 1));
  await anna.ok(`APPEND INBOX ${literal('A', 20)} ${literal('B', 200)}`);
  await run('Set-Mailbox', { Identity: BOSS, ProhibitSendReceiveQuota: '8KB' });
  await anna.ok('SELECT INBOX');
  for (const how of ['COPY', 'MOVE']) {
    assert.match((await anna.ask(`${how} 1:2 ${TRAVEL}`)).line, /NO \[OVERQUOTA\]/);
    assert.match((await anna.ask(`${how} 1:2 ${shared('Travel/New')}`)).line, /NO \[TRYCREATE\]/);
  }
  assert.deepEqual([subjectsOf(ANNA), subjectsOf(BOSS, 'Travel')], [['A', 'B'], ['Flight']]);
});

for (const failing of [[HERE], [THERE], [HERE, THERE]])
  for (const [from, to] of [
    ['INBOX', TRAVEL],
    [TRAVEL, 'INBOX'],
  ])
    test(`IMAP across storage groups: ${failing.join(' and ')} fails after each record of a MOVE from ${from}: each message is moved once`, async (t) => {
      const { world, anna, subjectsOf } = await start(t);
      t.after(replace(remoteLimits, 'batchBytes', () => 1));
      const records = (): number => world.groups.reduce((sum, { log }) => sum + log.length, 0);
      const everything = (): string[] => [...subjectsOf(ANNA), ...subjectsOf(BOSS, 'Travel')].sort();
      await anna.ok(`SELECT ${from}`);
      for (let [after, isOver] = [0, false]; !isOver; after++) {
        await anna.ok(`APPEND ${from} ${literal(`${after}a`)} ${literal(`${after}b`)}`);
        const [before, firstRecord] = [everything(), records()];
        const reply = anna.line.ask(`MOVE 1:* ${to}`).finally(() => (isOver = true));
        // Everything runs on promises, so the failure comes before the record's response has left the copy.
        for (let turn = 0; turn < 5_000 && !isOver && records() < firstRecord + after; turn++) await Promise.resolve();
        const wasOver = isOver;
        for (const name of failing) world.cluster.hosted(name).stop();
        for (const name of failing) await world.failOver(name);
        assert.equal((await world.finish(reply)).status, 'OK', `after ${after} records`);
        assert.equal(before.length, 3 + 2 * after);
        assert.deepEqual(everything(), before, `after ${after} records`);
        assert.deepEqual(linesOf(await anna.ok('SEARCH ALL')), ['* SEARCH']);
        assert.ok(wasOver ? after > 6 : after < 30, `the MOVE has ${after} records`);
        isOver = wasOver;
      }
    });

test('IMAP across storage groups: the other group is offline: own folders work, and subscriptions stay', async (t) => {
  const { world, anna, pass } = await start(t);
  await anna.ok(`SUBSCRIBE ${TRAVEL}`);
  world.cluster.hosted(THERE).stop();
  await pass(remoteLimits.retryMs + 1_000);
  const startMs = world.clock.monotonicMs();
  assert.deepEqual(await anna.others('LIST (SUBSCRIBED) "" *'), [
    `* LIST (\\HasNoChildren \\Subscribed) "/" ${TRAVEL}`,
  ]);
  for (const command of [`SELECT ${TRAVEL}`, `STATUS ${TRAVEL} (MESSAGES)`, `APPEND ${TRAVEL} ${literal('No')}`])
    assert.match((await anna.ask(command)).line, /NO \[UNAVAILABLE\]/);
  await anna.ok('SELECT INBOX');
  assert.ok(world.clock.monotonicMs() - startMs < 1_000, 'no command has waited');
  await world.failOver(THERE);
  await anna.ok(`SELECT ${TRAVEL}`);
});

test('IMAP across storage groups: the owner is renamed, and both move: the folder and its subscription follow', async (t) => {
  const { anna, run, logIn } = await start(t);
  await anna.ok(`SUBSCRIBE ${TRAVEL}`);
  await run('Set-Mailbox', { Identity: BOSS, PrimarySmtpAddress: 'chief@a.test' });
  const renamed = shared('Travel', 'chief@a.test');
  for (const [Identity, TargetDatabase] of [
    [BOSS, HERE],
    [ANNA, THERE],
  ]) {
    assert.deepEqual(await (await logIn(ANNA)).others('LSUB "" *'), [`* LSUB () "/" ${renamed}`]);
    await run('Move-Mailbox', { Identity: [Identity], TargetDatabase, Force: true });
  }
  const again = await logIn(ANNA);
  await again.ok(`SELECT ${renamed}`);
  await again.ok(`UNSUBSCRIBE ${renamed}`);
  assert.deepEqual(await again.others('LSUB "" *'), []);
});

for (const StorageGroup of [HERE, THERE])
  test(`IMAP across storage groups: a member leaves a group of ${StorageGroup}: its open folder is closed to her`, async (t) => {
    const { world, anna, boss, run, pass } = await start(t, '');
    await run('New-DistributionGroup', { Identity: TEAM, Members: [ANNA], StorageGroup });
    await boss.ok(`SETACL Travel ${TEAM} lr`);
    assert.equal((await anna.others()).length, 1);
    await anna.ok(`SELECT ${TRAVEL}`);
    await world.failOver(THERE);
    await anna.ok('FETCH 1 (FLAGS)');
    await run('Remove-DistributionGroupMember', { Identity: TEAM, Member: [ANNA] });
    await pass(2 * remoteLimits.groupsMs);
    assert.equal((await anna.ask('FETCH 1 (FLAGS)')).status, 'silent');
  });

test("IMAP across storage groups: anyone and SETACL: another customer's user gets nothing", async (t) => {
  const { anna, boss, logIn } = await start(t, '');
  await boss.ok('SETACL Travel anyone lr');
  const stranger = await logIn(STRANGER);
  assert.deepEqual([(await anna.others()).length, await stranger.others()], [1, []]);
  assert.match((await stranger.ask(`SELECT ${TRAVEL}`)).line, /NO \[NONEXISTENT\]/);
  for (const address of [STRANGER, 'nobody@a.test'])
    assert.match((await boss.ask(`SETACL Travel ${address} lr`)).line, /NO \[CANNOT\] No such identifier/);
});

test('IMAP across storage groups: NOTIFY watches own folders, and the session leaves: the client is told', async (t) => {
  const { anna } = await start(t);
  const notify = 'NOTIFY SET (personal (MessageNew MessageExpunge))';
  await anna.ok(notify);
  const seen = [...linesOf(await anna.ok(`SELECT ${TRAVEL}`)), ...linesOf(await anna.ok('NOOP'))];
  assert.match(seen.join(), /NOTIFICATIONOVERFLOW/);
  assert.match((await anna.ask(notify)).line, /NO \[NOTIFICATIONOVERFLOW\]/);
  await anna.ok('NOTIFY SET (selected (MessageNew MessageExpunge))');
});

test('IMAP across storage groups: read marks for each user: a reader keeps hers through copies, failovers and moves', async (t) => {
  const { world, anna, boss, run, logIn } = await start(t, 'lr');
  await run('Set-Mailbox', { Identity: BOSS, PerUserReadStateEnabled: true });
  await boss.ok(`APPEND Travel (\\Seen) ${literal('Hotel')}`);
  await anna.ok(`SELECT ${TRAVEL}`);
  await anna.ok('FETCH 1 (BODY[])');
  await anna.ok('COPY 1:2 INBOX');
  assert.match((await anna.others('LIST "" * RETURN (STATUS (UNSEEN))')).join(), /UNSEEN 1/);
  const unseen = async (user: string, folder: string) => {
    const { ok } = await logIn(user);
    await ok(`EXAMINE ${folder}`);
    return linesOf(await ok('SEARCH UNSEEN')).join();
  };
  assert.equal(await unseen(ANNA, 'INBOX'), '* SEARCH 2');
  for (const event of [
    () => world.failOver(THERE),
    () => run('Move-Mailbox', { Identity: [BOSS], TargetDatabase: HERE, Force: true }),
    () => run('Move-Mailbox', { Identity: [ANNA], TargetDatabase: THERE, Force: true }),
  ]) {
    await event();
    assert.deepEqual([await unseen(ANNA, TRAVEL), await unseen(BOSS, 'Travel')], ['* SEARCH 2', '* SEARCH 1']);
  }
});
