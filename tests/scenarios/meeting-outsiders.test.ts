/** Outside organisers whose mail comes from another address, new organisers, and the warnings in outsiders' events. */
import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { unsampledTest as test } from '../../src/base/testing/sample.ts';
import { ANNA, BO, CY, EVA, imipMail, meetingText, startMeetings } from '../life-cycle/start-meetings.ts';
import { FRIEND, SECOND, STRANGER } from '../life-cycle/world/names.ts';
import { withoutMemoryFields } from '../support/old-meetings.ts';

const [SERVICE, TEAM, OTHER_TEAM] = ['noreply@cloud.test', 'team-1@near.test', 'team-2@near.test'];

/** Each SEQUENCE has its own day. */
function version(uid: string, sequence: number, organiser = TEAM, ...lines: string[]): string {
  return meetingText(uid, organiser, [BO], `SEQUENCE:${sequence}`, `DTSTART:2027020${sequence + 1}T090000Z`, ...lines);
}
const asRequest = (text: string): string => text.replace('VERSION:2.0', '$&\r\nMETHOD:REQUEST');
const withAnswer = (text: string, answer = 'ACCEPTED'): string => text.replace('ATTENDEE', `$&;PARTSTAT=${answer}`);

async function start(t: TestContext) {
  let dmarc = 'none';
  const check = async ({ bytes }: { bytes: Buffer }) => ({ bytes, results: `a.test; dmarc=${dmarc}; spf=none` });
  const started = await startMeetings(t, { checks: { check } });
  const { receive, respond, call, targetOf, textOf } = started;
  return {
    ...started,
    send: (from: string, text: string, { method = 'REQUEST', result = 'none' } = {}) => {
      dmarc = result;
      return receive(from, BO, imipMail(from, method, text));
    },
    card: (text: string) => call('invitation', { ...targetOf(BO), text: asRequest(text) }),
    press: (text: string, answer: 'ACCEPTED' | 'DECLINED' = 'ACCEPTED') =>
      respond(BO, /UID:(.*)/.exec(text)?.[1] ?? '', answer, { text: asRequest(text) }),
    sequenceOf: async (uid: string) => Number(/SEQUENCE:(\d)/.exec(await textOf(BO, uid))?.[1] ?? -1),
  };
}

test('outside organisers: an invitation from another address is accepted: its sender is followed, and nobody else', async (t) => {
  const { run, send, press, put, respond, sequenceOf, answersOf } = await start(t);
  const ways = {
    webmail: press,
    program: (text: string) => put(BO, withAnswer(text)),
    later: async (text: string) => {
      await press(text, 'DECLINED');
      await send(SERVICE, version('later', 1));
      assert.equal(await sequenceOf('later'), 0, 'a declined invitation gives no trust');
      await respond(BO, 'later', 'TENTATIVE');
    },
  };
  for (const [uid, accept] of Object.entries(ways)) {
    await send(STRANGER, version(uid, 0, TEAM, 'LOCATION:Elsewhere'));
    await send(SERVICE, version(uid, 0));
    assert.equal(await sequenceOf(uid), -1);
    await accept(version(uid, 0));
  }
  await run('Set-Mailbox', { Identity: BO, AddEmailAddress: ['bob@a.test'] });
  await run('Move-Mailbox', { Identity: [BO], TargetDatabase: SECOND });
  for (const uid of Object.keys(ways)) {
    await send(SERVICE, version(uid, 2));
    for (const method of ['REQUEST', 'CANCEL']) {
      await send(STRANGER, version(uid, 5), { method });
      await send(SERVICE, version(uid, 5, OTHER_TEAM), { method });
      await send(SERVICE, version(uid, 5).replace(/ORGANIZER.*\r\n/, ''), { method });
    }
    assert.deepEqual([await sequenceOf(uid), await answersOf(BO, uid)], [2, ['bo NEEDS-ACTION']]);
    await send(SERVICE, version(uid, 3), { method: 'CANCEL' });
    assert.deepEqual(await answersOf(BO, uid), ['cancelled']);
  }
  await send(SERVICE, version('another', 0));
  assert.equal(await sequenceOf('another'), -1);
});

test("outside organisers: a stranger copies a meeting: the user's answer gives him no trust", async (t) => {
  const { send, press, put, edit, remove, sequenceOf } = await start(t);
  for (const from of [STRANGER, SERVICE]) await send(from, version('twin', 0));
  await press(version('twin', 0));
  for (const from of [STRANGER, TEAM]) await send(from, version('direct', 0));
  await remove(BO, 'direct');
  await press(version('direct', 0));
  await send(STRANGER, version('direct', 0).replace('SEQUENCE:0', 'SEQUENCE:1'));
  await edit(BO, 'direct', 'SEQUENCE:0', 'SEQUENCE:1');
  await send(STRANGER, version('local', 0, ANNA));
  await put(BO, withAnswer(version('local', 0, ANNA)));
  const meetings = Object.entries({ twin: TEAM, direct: TEAM, local: ANNA });
  for (const [uid, organiser] of meetings) await send(STRANGER, version(uid, 4, organiser));
  assert.deepEqual(await Array.fromAsync(meetings, ([uid]) => sequenceOf(uid)), [0, 0, 0]);
});

test('outside organisers: a followed sender has passed DMARC: later mail must pass too', async (t) => {
  const { send, press, card, sequenceOf } = await start(t);
  await send(SERVICE, version('m', 0), { result: 'pass' });
  await press(version('m', 0));
  for (const result of ['fail', 'none']) await send(SERVICE, version('m', 1), { result });
  await send(STRANGER, version('m', 1, STRANGER));
  for (const text of [version('m', 1), version('m', 1, STRANGER)]) {
    assert.equal((await card(text)).state, 'foreign');
    await assert.rejects(press(text), { code: 'InvitationInvalid' });
  }
  assert.equal(await sequenceOf('m'), 0);
  await send(SERVICE, version('m', 2), { result: 'pass' });
  assert.equal(await sequenceOf('m'), 2);
});

test('outside organisers: the sender has moved or cancelled the meeting before the answer: the card says so', async (t) => {
  const { send, card } = await start(t);
  const states = () => Array.fromAsync([0, 1], async (sequence) => (await card(version('m', sequence))).state);
  for (const sequence of [0, 1]) await send(SERVICE, version('m', sequence));
  await send(STRANGER, version('m', 2), { method: 'CANCEL' });
  assert.deepEqual(await states(), ['outdated', 'current']);
  await send(SERVICE, version('m', 1), { method: 'CANCEL' });
  assert.deepEqual(await states(), ['cancelled', 'cancelled']);
});

test('outside organisers: a new ORGANIZER: counts only if a known sender names it and the user confirms it', async (t) => {
  const { world, send, press, put, remove, card, textOf, sequenceOf } = await start(t);
  const ways = { webmail: press, program: (text: string) => put(BO, withAnswer(text)) };
  for (const [uid, accept] of Object.entries(ways)) {
    await send(FRIEND, version(uid, 0, FRIEND));
    await press(version(uid, 0, FRIEND));
    const [forged, update] = [STRANGER, TEAM].map((each) => version(uid, 0, each).replace('SEQUENCE:0', 'SEQUENCE:1'));
    await send(STRANGER, forged!);
    assert.equal((await card(forged!)).state, 'foreign');
    for (const answer of ['ACCEPTED', 'DECLINED'] as const) {
      await assert.rejects(press(forged!, answer), /not confirmed as its organiser's/);
      await assert.rejects(put(BO, withAnswer(forged!, answer)), /another organiser/);
    }
    await assert.rejects(accept(update!), 'no mail has brought this text');
    await send(FRIEND, update!);
    await send(STRANGER, update!);
    assert.equal(await sequenceOf(uid), 0);
    assert.deepEqual((await card(update!)).unconfirmed, { what: 'organiser', organiser: FRIEND });
    await accept(update!);
    assert.match(await textOf(BO, uid), /ORGANIZER.*:mailto:team-1@/);
    assert.match(String(world.frontEnd.left.get(TEAM)?.at(-1)), new RegExp(`Subject: Accepted: ${uid}`));
    await send(FRIEND, version(uid, 2));
    await send(FRIEND, version(uid, 3, FRIEND));
    assert.equal(await sequenceOf(uid), 2);
    await remove(BO, uid);
    await accept(forged!);
    assert.equal(await sequenceOf(uid), 1, 'once she has deleted the meeting, she may accept any other');
  }
  await put(ANNA, version('colleague', 0, ANNA));
  await send(STRANGER, version('colleague', 1, STRANGER));
  assert.equal((await card(version('colleague', 1, STRANGER))).state, 'foreign');
});

test('outside organisers: a meeting of an old release, without senders: is followed from the first update that is accepted', async (t) => {
  const { send, press, put, card, sequenceOf } = await start(t);
  await withoutMemoryFields(t, ['senders', 'candidate'], async () => {
    await send(SERVICE, version('m', 0));
    await press(version('m', 0));
    await send(SERVICE, version('m', 1));
  });
  await send(SERVICE, version('m', 2));
  assert.deepEqual([await sequenceOf('m'), (await card(version('m', 2))).unconfirmed?.what], [0, 'sender']);
  await put(BO, withAnswer(version('m', 2)));
  await send(SERVICE, version('m', 3));
  assert.equal(await sequenceOf('m'), 3);
});

test('outside organisers: Search-Mailbox has deleted a copied invitation: the real sender is followed', async (t) => {
  await import('../../src/dav/scheduling/purged-invitation.ts');
  const { run, send, press, sequenceOf } = await start(t);
  for (const from of [STRANGER, SERVICE]) await send(from, version('m', 0));
  await run('Search-Mailbox', { From: STRANGER, DeleteContent: true });
  await press(version('m', 0));
  await send(SERVICE, version('m', 1));
  assert.equal(await sequenceOf('m'), 1);
});

test('outside organiser: the removal of a group overtakes earlier mail: the result is that of the right order', async (t) => {
  const { send, answersOf } = await start(t);
  const GROUP = 'all@near.test';
  const mail = (method: string, sequence: number, attendees: string[], ...lines: string[]) => {
    const stamped = (uid: string) =>
      meetingText(uid, FRIEND, attendees, `SEQUENCE:${sequence}`, ...lines).replace(/(DTSTAMP:.*)0Z/, `$1${sequence}Z`);
    return (uid: string) => send(FRIEND, stamped(uid), { method });
  };
  const [byName, removal] = [mail('REQUEST', 0, [BO, GROUP]), mail('CANCEL', 2, [GROUP])];
  const stories = [
    { mails: [removal, byName], isInvited: true },
    { mails: [removal, mail('REQUEST', 0, [GROUP])], isInvited: false },
    { mails: [removal, mail('CANCEL', 1, [BO]), byName], isInvited: false },
    { mails: [mail('CANCEL', 1, [BO]), removal, byName], isInvited: false },
    { mails: [mail('CANCEL', 2, [GROUP], 'STATUS:CANCELLED'), byName], isInvited: false },
  ];
  for (const [at, { mails, isInvited }] of stories.entries()) {
    for (const deliver of mails) await deliver(`m${at}`);
    assert.deepEqual(await answersOf(BO, `m${at}`), isInvited ? ['bo NEEDS-ACTION, all NEEDS-ACTION'] : [], `m${at}`);
  }
});

test("warnings: an outsider's invitation, also through a group: its event has them until it is accepted", async (t) => {
  const { run, receive, put, edit, respond, textOf, left } = await startMeetings(t);
  const warning = { ApplyHtmlDisclaimerText: '<b>Caution:</b> outside', ApplyHtmlDisclaimerLocation: 'Prepend' };
  await run('New-TransportRule', { Name: 'all', PrependSubject: '[Ext]' });
  await run('New-TransportRule', { Name: 'members', SentTo: [BO, CY], ...warning });
  await run('New-DistributionGroup', { Identity: 'all@a.test', Members: [BO, CY] });
  const invite = (sequence: number) =>
    receive(FRIEND, 'all@a.test', imipMail(FRIEND, 'REQUEST', version('m', sequence, FRIEND, 'DESCRIPTION:Pay')));
  const shown = async (user: string, uid = 'm') =>
    (await textOf(user, uid)).match(/^(SUMMARY|DESCRIPTION).*/gm)?.sort();
  const plain = ['DESCRIPTION:Pay', 'SUMMARY:m'];
  const warned = ['DESCRIPTION:Caution: outside\\n\\nPay', 'SUMMARY:[Ext] m'];
  for (const sequence of [0, 1]) await invite(sequence);
  assert.deepEqual([await shown(BO), await shown(CY)], [warned, warned]);
  await edit(BO, 'm', 'NEEDS-ACTION', 'ACCEPTED');
  await respond(CY, 'm', 'DECLINED');
  assert.deepEqual([await shown(BO), await shown(CY)], [plain, warned]);
  assert.deepEqual(left(), ['[Ext] Accepted: m', '[Ext] Declined: m']);
  await invite(2);
  assert.deepEqual(await shown(BO), warned);
  for (const organiser of [ANNA, EVA]) await put(organiser, meetingText(organiser, organiser, [BO]));
  assert.deepEqual(await shown(BO, ANNA), [`SUMMARY:${ANNA}`]);
  assert.deepEqual(await shown(BO, EVA), ['DESCRIPTION:Caution: outside\\n\\n', `SUMMARY:[Ext] ${EVA}`]);
});
