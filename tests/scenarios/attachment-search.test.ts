/** Search-Mailbox with attachments, alternatives, recipients and several mailboxes, on real stores and handlers. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { GROUP } from '../../src/admin/testing/fake-cluster.ts';
import { sleep } from '../../src/base/clock.ts';
import { PREVIOUS_LEVEL } from '../../src/base/format-levels.ts';
import { temporaryProblem } from '../../src/base/problem.ts';
import { searchLimits } from '../../src/copy-api/limits.ts';
import { mailWith, sample } from '../../src/integrations/documents/testing/documents.ts';
import { extractHere } from '../../src/integrations/documents/testing/extract-here.ts';
import { MAX_ADDRESSES } from '../../src/mail/limits.ts';
import { parseMessage } from '../../src/mail/message/mime.ts';
import { newMessage } from '../../src/store/testing/store-world.ts';
import { startWorld } from '../life-cycle/start-world.ts';

const [ANNA, BO, CY] = ['anna@a.test', 'bo@a.test', 'cy@a.test'];
const LETTER = mailWith([sample('letter.docx')], 'From: ann@far.test\r\nSubject: mail-1\r\n');
const LOCKED = mailWith([sample('locked.docx')], 'Subject: Locked\r\n');

async function start(t: TestContext) {
  const started = await startWorld(t, [[ANNA, BO], [CY]]);
  const { world, run } = started;
  const add = async (address: string, ...texts: string[]) => {
    const { store } = world.groups.find((each) => each.store.mailboxByAddress(address)) ?? assert.fail();
    const inbox = store.folderByName(store.mailboxByAddress(address)?.id ?? 0, 'INBOX') ?? assert.fail();
    const messages = texts.map((text) => Buffer.from(text));
    await world.finish(
      store.append(
        inbox.id,
        messages.map((bytes) => newMessage('', { bytes, structure: parseMessage(bytes) })),
      ),
    );
  };
  /** Each row as `identity found unsearchable success`. */
  const search = async (parameters: Record<string, unknown>) =>
    (await run('Search-Mailbox', parameters)).map((row) =>
      [row['Identity'], row['ResultItemsCount'], row['Unsearchable'], row['Success']].join(' '),
    );
  return { ...started, add, search };
}

test('attachment search: readable and locked files: matches are found, and what may be missing fails the search', async (t) => {
  const { world, run, add, search } = await start(t);
  await add(ANNA, LETTER, 'Subject: Falcon kickoff\r\n\r\n');
  await add(CY, LOCKED);
  assert.deepEqual(await search({ Text: 'falcon' }), [`${CY} 0 1 false`, `${ANNA} 2 0 true`]);
  assert.match(world.cluster.progress.join('\n'), /^Warning: cy@a.test: Some attachments could not be searched/m);
  assert.deepEqual(await search({ Text: 'falcon', Subject: 'mail' }), [`${ANNA} 1 0 true`]);
  assert.deepEqual(await search({ Identity: CY, Text: 'see attached' }), [`${CY} 1 0 true`]);
  assert.deepEqual(await search({ Identity: CY, Text: 'falcon', IncludeUnsearchableItems: true }), [`${CY} 1 1 true`]);
  await assert.rejects(search({ Text: 'falcon', IncludeUnsearchableItems: true, DeleteContent: true }), /suspicion/);
  await search({ Text: 'agreed for falcon', DeleteContent: true });
  assert.deepEqual(await search({ Identity: ANNA, Text: 'agreed' }), [`${ANNA} 1 0 true`]);
  const deleted = async (Identity: string) => (await run('Get-RecoverableItems', { Identity })).length;
  assert.deepEqual([await deleted(ANNA), await deleted(CY)], [1, 0]);
});

test('attachment search: a slow extractor, or none: it outlasts a request and reads once, or counts the message', async (t) => {
  const { world, add, search } = await start(t);
  await add(ANNA, 'Subject: falcon\r\n\r\n', LETTER, 'Subject: falcon too\r\n\r\n');
  let extractions = 0;
  world.groups[0]!.extract = async (message) => {
    extractions += 1;
    await sleep(world.clock, 2 * searchLimits.timeoutMs);
    return await extractHere(message);
  };
  assert.deepEqual([await search({ Text: 'falcon' }), extractions], [[`${ANNA} 3 0 true`], 1]);
  await add(BO, `X-Other: 1\r\n${LETTER}`);
  world.groups[0]!.extract = () => Promise.reject(temporaryProblem('SearchFailed', 'It does not start.'));
  assert.deepEqual(await search({ Identity: BO, Text: 'falcon' }), [`${BO} 0 1 false`]);
});

test('attachment search: OR, recipients and several mailboxes: each selects exactly', async (t) => {
  const { add, search } = await start(t);
  const crowd = Array.from({ length: MAX_ADDRESSES }, (_, at) => `n${at}@crowd.test`).join(',\r\n ');
  for (const address of [ANNA, BO, CY])
    await add(
      address,
      LETTER,
      'To: Jo <jo@rival.test>\r\nSubject: PAY OR LOSE\r\n\r\neagle',
      `Cc: ${crowd}, mojo@rival.test\r\nSubject: Pay\r\n\r\n`,
    );
  const cases: readonly (readonly [object, number])[] = [
    [{ Text: 'falcon OR eagle' }, 2],
    [{ Text: 'falcon or eagle' }, 0],
    [{ Text: '"for falcon" OR nothing', Subject: 'mail OR lose' }, 1],
    [{ Subject: 'PAY OR LOSE' }, 2],
    [{ Subject: '"PAY OR LOSE"' }, 1],
    [{ Recipients: ['rival.test'] }, 2],
    [{ Recipients: ['MOJO@rival.test', 'x@y.test'] }, 1],
    [{ Recipients: ['val.test'] }, 0],
    [{ Recipients: ['n7@crowd.test'], Text: 'eagle' }, 0],
  ];
  for (const [criteria, found] of cases) {
    const wanted = found === 0 ? [] : [ANNA, CY].map((address) => `${address} ${found} 0 true`);
    assert.deepEqual(
      await search({ Identity: ANNA, Mailboxes: [CY, ANNA], ...criteria }),
      wanted,
      JSON.stringify(criteria),
    );
  }
  const refused = [
    { Subject: 'PAY OR LOSE' },
    { Text: '"a" OR ""' },
    { Mailboxes: [ANNA, CY], End: '1h' },
    { Mailboxes: [] },
  ];
  for (const bad of refused)
    await assert.rejects(search({ DeleteContent: true, ...bad }), { code: 'ParameterInvalid' }, JSON.stringify(bad));
  await assert.rejects(search({ Mailboxes: [ANNA, 'nobody'] }), { code: 'MailboxNotFound' });
  const deleted = await search({ Mailboxes: [ANNA, BO], Subject: '"lose" OR "mail"', DeleteContent: true });
  assert.deepEqual(deleted, [`${ANNA} 2 0 true`, `${BO} 2 0 true`]);
});

test('attachment search: during an upgrade: new criteria are refused, and a text search says what it left out', async (t) => {
  const { world, add, search } = await start(t);
  await add(ANNA, LETTER, 'Subject: Falcon kickoff\r\n\r\n');
  world.cluster.formatLevel = PREVIOUS_LEVEL;
  assert.deepEqual(await search({ Identity: ANNA, Text: 'falcon' }), [`${GROUP}   false`, `${ANNA} 1 0 true`]);
  assert.deepEqual(await search({ Subject: 'falcon' }), [`${ANNA} 1 0 true`]);
  for (const criteria of [{ Text: 'a OR b' }, { Recipients: [BO] }, { Mailboxes: [ANNA, BO] }])
    await assert.rejects(search(criteria), { code: 'FormatLevelTooLow' });
});

test('attachment search: a deletion by a word in an attachment: a copy that waits in the hub does not arrive', async (t) => {
  const { world, run, add, search, subjectsOf } = await start(t);
  const receive = async () => {
    await world.finish(world.frontEnd.connect('smtp').replyCodes('ann@far.test', [ANNA, BO], LETTER));
    await world.deliverWaitingMail();
  };
  await add(BO, `Subject: mail-0\r\n\r\n${'Pay\r\n'.repeat(1_500)}`);
  await run('Set-Mailbox', { Identity: BO, ProhibitSendReceiveQuota: '12KB' });
  await receive();
  assert.deepEqual(await search({ Mailboxes: [ANNA, BO], Text: 'falcon', DeleteContent: true }), [`${ANNA} 1 0 true`]);
  await run('Set-Mailbox', { Identity: BO, ProhibitSendReceiveQuota: 'unlimited' });
  world.clock.skip(3_600_000);
  await world.deliverWaitingMail();
  assert.deepEqual([subjectsOf(BO), await search({ Identity: BO, Text: 'falcon' })], [['mail-0'], [`${BO} 1 0 true`]]);
});
