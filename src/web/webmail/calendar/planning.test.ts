import assert from 'node:assert/strict';
import { test } from 'node:test';
import { weekNumber } from './dates.ts';
import { printedHours } from './layout.ts';
import { groupTasks } from './task-groups.ts';

test('webmail calendar: weeks around the new year: have the numbers of ISO 8601, also from a Sunday', () => {
  const firsts = ['2026-12-28', '2027-01-04', '2027-01-03', '2024-12-30', '2025-12-27'];
  assert.deepEqual(firsts.map(weekNumber), [53, 1, 1, 1, 1]);
});

test('webmail calendar: a printout: has the working hours, and more for an early or late event', () => {
  assert.deepEqual(printedHours([]), { from: 7, to: 19 });
  assert.deepEqual(printedHours([{ event: null, from: 5.5 * 60, to: 21.25 * 60 }]), { from: 5, to: 22 });
});

test('webmail tasks: a list: is grouped by due day, with the completed ones last', () => {
  const task = (title: string, dueDay: string | null, isDone = false) => ({ title, dueDay, isDone });
  const tasks = [task('a', '2027-01-01', true), task('b', null), task('c', '2027-03-01'), task('d', '2027-02-01')];
  const groups = groupTasks([...tasks, task('e', '2027-01-04'), task('f', '2027-01-03')], '2027-01-04');
  const shown = groups.map(({ group, tasks: own }) => `${group} ${own.map(({ title }) => title).join('')}`);
  assert.deepEqual(shown, ['overdue f', 'today e', 'later dc', 'undated b', 'done a']);
});
