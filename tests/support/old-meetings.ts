/** Stores meetings as an old release did, for tests that such data still works. */
import type { TestContext } from 'node:test';
import { MeetingMemory } from '../../src/dav/scheduling/meeting-memory.ts';

/** What `write` stores lacks these fields of a meeting's memory. */
export async function withoutMemoryFields(t: TestContext, fields: readonly string[], write: () => Promise<unknown>) {
  const print = Reflect.get(MeetingMemory.prototype, 'print');
  const { mock } = t.mock.method(
    MeetingMemory.prototype,
    'print',
    function old(this: MeetingMemory, parties: string[]) {
      return Object.fromEntries(Object.entries(print.call(this, parties)).filter(([name]) => !fields.includes(name)));
    },
  );
  await write();
  mock.restore();
}
