import assert from 'node:assert/strict';
import { test } from 'node:test';
import { localValue, suggestedTimes, utcValue } from './send-times.ts';

process.env['TZ'] = 'Europe/Berlin';
const offered = (now: string) => suggestedTimes(new Date(now)).map(([name, time]) => `${name} ${utcValue(time)}`);

test('send later: the day before the clocks change: the morning is 08:00 by the new time', () => {
  assert.deepEqual(offered('2027-03-27T10:00'), [
    'thisAfternoon 2027-03-27T12:00:00Z',
    'tomorrowMorning 2027-03-28T06:00:00Z',
    'tomorrowAfternoon 2027-03-28T11:00:00Z',
    'mondayMorning 2027-03-29T06:00:00Z',
  ]);
  assert.equal(localValue(new Date('2027-03-28T06:00:00Z')), '2027-03-28T08:00');
});

test('send later: on Sunday and Monday: no time is offered twice or in the past', () => {
  assert.equal(offered('2027-01-03T20:00').length, 2);
  assert.equal(offered('2027-01-04T20:00').at(-1), 'mondayMorning 2027-01-11T07:00:00Z');
});
