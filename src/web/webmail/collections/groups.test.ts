import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findGroups } from './groups.ts';

const rows = [
  { uid: 'IDA', label: 'Ida', emails: ['none', 'ida@a', 'ida@home'], categories: ['Boat club'] },
  { uid: 'urn:uuid:bo', label: 'Bo', emails: ['not an address'], categories: ['Boat club'] },
  { uid: 'board', label: 'Board', emails: [], members: ['urn:uuid:ida', 'urn:uuid:gone', 'urn:uuid:inner'] },
  { uid: 'inner', label: 'Inner', emails: [], members: ['urn:uuid:board', 'bo', 'ida', 'MAILTO:al%2Bx@a'] },
  { uid: 'empty', label: 'Bored', emails: [], members: [] },
];

test('contact groups: nested in a circle, and as categories: give each member once, and name those without an address', () => {
  const ida = { name: 'Ida', email: 'ida@a' };
  assert.deepEqual(
    findGroups(rows, (label) => label.startsWith('Bo'), 5),
    [
      { label: 'Board', addresses: [ida, { name: null, email: 'al+x@a' }], unreachable: ['Bo'] },
      { label: 'Boat club', addresses: [ida], unreachable: ['Bo'] },
    ],
  );
});
