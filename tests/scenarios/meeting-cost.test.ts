/** The work for a meeting grows in proportion to its attendees. It is counted, so no test depends on the machine. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import ICAL from 'ical.js';
import { backgroundLimits } from '../../src/base/async/background-runner.ts';
import { HOUR_MS, SECOND_MS } from '../../src/base/units.ts';
import { PackedLines } from '../../src/calendar/jcal.ts';
import { calendarLimits } from '../../src/calendar/limits.ts';
import { meetingLimits } from '../../src/calendar/scheduling/limits.ts';
import { schedulingLimits } from '../../src/dav/scheduling/limits.ts';
import { Collections } from '../../src/store/collections/collections.ts';
import { checkLimits } from '../../src/store/meeting-checks/limits.ts';
import { startLargeMeeting } from '../life-cycle/large-meeting.ts';
import { ANNA } from '../life-cycle/start-meetings.ts';
import { replace } from '../life-cycle/world/replace.ts';

function countWork(t: TestContext) {
  const counts = { parsed: 0, printed: 0, unpacked: 0, written: 0 };
  const counting =
    (kind: keyof typeof counts, amountOf = (_result: unknown) => 1) =>
    <F extends (...values: never[]) => unknown>(original: F) =>
      function (this: unknown, ...values: never[]) {
        const result = original.apply(this, values);
        counts[kind] += amountOf(result);
        return result;
      } as F;
  t.after(replace(ICAL.parse, 'property', counting('parsed')));
  t.after(replace(ICAL.stringify, 'property', counting('printed')));
  t.after(
    replace(
      PackedLines.prototype,
      'unpack',
      counting('unpacked', (pieces) => (pieces as unknown[]).length),
    ),
  );
  t.after(replace(Collections.prototype, 'change', counting('written')));
  return async (work: (() => Promise<unknown>) | undefined): Promise<Record<string, number>> => {
    Object.assign(counts, { parsed: 0, printed: 0, unpacked: 0, written: 0 });
    await work?.();
    return { ...counts };
  };
}

test('meeting cost: four times the attendees: each phase of a series is about four times the work', async (t) => {
  t.mock.property(checkLimits, 'partiesWhoSeeAnswers', 5);
  const count = countWork(t);
  const [few, many] = [await startLargeMeeting(t, 8, 1), await startLargeMeeting(t, 32, 1)];
  for (const name of Object.keys(few.phases)) {
    const [small, large] = [await count(few.phases[name]), await count(many.phases[name])];
    for (const [kind, amount] of Object.entries(large))
      assert.ok(amount <= 5 * (small[kind] ?? 0), `${name}: ${kind} ${small[kind]} and ${amount}`);
  }
});

test('meeting cost: a small meeting gets an answer each second: every copy gets them together', async (t) => {
  t.mock.property(schedulingLimits, 'collectMsPerParty', 2 * SECOND_MS);
  const { world, staff, phases, settle, targetOf, answersOf } = await startLargeMeeting(t, 12, 0);
  await phases['invite']?.();
  const { written = 0 } = await countWork(t)(async () => {
    for (const each of staff) {
      await world.finish(world.dav.call('respond', { ...targetOf(each), uid: 'm', answer: 'ACCEPTED' }));
      await world.finish(world.clock.advance(SECOND_MS));
    }
    await settle();
  });
  assert.ok(written <= 5 * staff.length, `${written} writes`);
  assert.doesNotMatch(String(await answersOf(staff[0] ?? '', 'm')), /NEEDS-ACTION/);
});

for (const isLocked of [false, true])
  test(`meeting cost: a move that ${isLocked ? 'checks apply' : 'mail applies'}: it waits for the background runner`, async (t) => {
    const { world, run, staff, phases, edit, textOf } = await startLargeMeeting(t, 16, 0);
    await phases['invite']?.();
    await run('Set-Mailbox', { Identity: ANNA, AccountDisabled: isLocked });
    const moved = async () => {
      const texts = await Promise.all(staff.map((each) => textOf(each, 'm')));
      return texts.filter((text) => text.includes('PT2H')).length;
    };
    const restore = [
      replace(backgroundLimits, 'pauseMs', () => HOUR_MS),
      replace(backgroundLimits, 'stepsPerSlice', () => 16),
    ];
    t.after(() => restore.map((undo) => undo()));
    await edit(ANNA, 'm', 'PT1H', 'PT2H');
    for (let before = 0, slices = 0; before < staff.length; slices++) {
      const now = await moved();
      assert.ok(now - before <= 6 && slices < 100, `${before} and ${now} copies in slice ${slices}`);
      before = now;
      world.clock.skip(HOUR_MS);
      await world.finish(world.clock.advance(0));
    }
  });

test('large meeting: more members answer than the event can list: they keep their answers, and follow a move', async (t) => {
  t.mock.property(calendarLimits as Record<string, number>, 'attendees', 3);
  const { run, staff, phases, respond, edit, settle, textOf } = await startLargeMeeting(t, 4, 0);
  await phases['invite a group']?.();
  for (const each of staff) await respond(each, 'g', 'ACCEPTED');
  await run('Set-Mailbox', { Identity: ANNA, AccountDisabled: true });
  await edit(ANNA, 'g', 'COUNT=100', 'COUNT=7');
  await settle();
  for (const each of staff)
    assert.match(await textOf(each, 'g'), new RegExp(`^(?=.*COUNT=7).*ACCEPTED[^\\n]*${each}`, 's'));
});

for (const isLocked of [false, true])
  test(`large meeting: dates are cancelled ${isLocked ? 'without' : 'by'} mail: they do not repeat the attendee list`, async (t) => {
    t.mock.property(meetingLimits, 'attendeesOfCancelled', 3);
    const { run, staff, phases, textOf } = await startLargeMeeting(t, 4, 0);
    await phases['invite']?.();
    await run('Set-Mailbox', { Identity: ANNA, AccountDisabled: isLocked });
    await phases['cancel dates']?.();
    const text = await textOf(staff[0] ?? '', 'm');
    assert.deepEqual([text.match(/staff0@/g)?.length, text.match(/staff1@/g)?.length], [3, 1]);
  });
