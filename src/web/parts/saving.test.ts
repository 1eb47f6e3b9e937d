/** Saving with a version, against a server that another tab also writes to. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { Refusal } from './request.ts';
import { Conflict, changedFields, merge, type Stored, saveOver, unlessGone } from './saving.ts';

interface Note {
  readonly title: string;
  readonly text: string;
  readonly tags: readonly string[];
}

const FIRST: Note = { title: 'Title', text: 'Text', tags: ['a', 'b'] };
const outdated = () => new Refusal(400, 'Outdated', 'PreconditionFailed');

class Server {
  value: Note | undefined = FIRST;
  version = 0;
  writes = 0;

  set(value: Note | undefined): void {
    [this.value, this.version] = [value, this.version + 1];
  }

  read = async (): Promise<Stored<Note>> => ({ value: this.value, version: String(this.version) });

  write = async (value: Note, { version }: Stored<Note>): Promise<void> => {
    this.writes++;
    if (version !== String(this.version)) throw outdated();
    this.set(value);
  };
}

/** It keeps its state as `useEdited` does. */
async function openForm(server: Server) {
  const form = { base: await server.read(), values: server.value ?? FIRST };
  const save = (changes: Partial<Note> = {}): Promise<void> => {
    form.values = { ...form.values, ...changes };
    return saveOver(form.base, form.values, server, (current) => {
      [form.base, form.values] = [current, merge(form.base.value, form.values, current.value)];
    });
  };
  return { form, save };
}

test('saving: another tab has saved: nothing is written until the user has seen both changes', async () => {
  const server = new Server();
  const { form, save } = await openForm(server);
  const theirs = { title: 'Their title', text: 'Their text', tags: ['a', 'c'] };
  server.set(theirs);
  await assert.rejects(save({ text: 'My text', tags: ['b', 'd'] }), /save again\. That will replace “Their text”\.$/);
  const both = { title: 'Their title', text: 'My text', tags: ['d', 'c'] };
  assert.deepEqual([server.value, form.values], [theirs, both]);
  await save();
  assert.deepEqual(server.value, both);
});

test('saving: a form without input is saved over a later version: does not undo that version', async () => {
  const server = new Server();
  const { form, save } = await openForm(server);
  server.set({ ...FIRST, text: 'Later' });
  await assert.rejects(save(), /save again\.$/);
  assert.equal(form.values.text, 'Later');
});

test('saving: the object was deleted: it returns only when the user saves again', async () => {
  const server = new Server();
  const { save } = await openForm(server);
  server.set(undefined);
  await assert.rejects(save({ text: 'Mine' }), /was deleted/);
  assert.equal(server.value, undefined);
  await save();
  assert.deepEqual(server.value, { ...FIRST, text: 'Mine' });
});

test('saving: only the version has changed: saves without a question, but not endlessly', async () => {
  const server = new Server();
  const [one, other] = [await openForm(server), await openForm(server)];
  server.set({ tags: FIRST.tags, text: FIRST.text, title: FIRST.title });
  await one.save({ text: 'Mine' });
  assert.equal(server.value?.text, 'Mine');
  server.write = async () => {
    server.writes++;
    server.set(FIRST);
    throw outdated();
  };
  server.writes = 0;
  await assert.rejects(other.save({ text: 'Mine' }), /Outdated/);
  assert.equal(server.writes, 4);
});

test('saving: a response was lost: the repetition succeeds, and writes nothing', async () => {
  const server = new Server();
  const { save } = await openForm(server);
  server.set({ ...FIRST, text: 'Mine' });
  await save({ text: 'Mine' });
  assert.equal(server.version, 1);
});

test('saving: another refusal, or a failed read: reaches the form, which keeps its version', async () => {
  const server = new Server();
  const { form, save } = await openForm(server);
  server.set({ ...FIRST, title: 'Later' });
  server.read = () => Promise.reject(new Error('Offline'));
  await assert.rejects(save({ text: 'Mine' }), /Offline/);
  server.write = () => Promise.reject(new Refusal(400, 'Full', 'OverQuota'));
  await assert.rejects(save(), /Full/);
  assert.deepEqual([form.base.version, form.values.text], ['0', 'Mine']);
  assert.equal(await unlessGone(Promise.reject(new Refusal(404, '', 'ObjectNotFound'))), undefined);
  await assert.rejects(unlessGone(Promise.reject(outdated())), /Outdated/);
});

test('saving: tabs add entries in any order: every confirmed entry stays', async () => {
  const steps = fc.array(fc.nat(2), { maxLength: 12 });
  const check = async (order: number[]): Promise<void> => {
    const server = new Server();
    const tabs = [await openForm(server), await openForm(server), await openForm(server)];
    const confirmed: string[] = [];
    for (const [step, at] of order.entries()) {
      const { form, save } = tabs[at]!;
      const error = await save({ tags: [...form.values.tags, String(step)] }).catch((refusal: unknown) => refusal);
      assert.ok(error === undefined || error instanceof Conflict);
      assert.ok(form.values.tags.includes(String(step)));
      if (error === undefined) {
        confirmed.push(...form.values.tags);
        tabs[at] = await openForm(server);
      }
      assert.deepEqual(new Set(confirmed).difference(new Set(server.value?.tags)), new Set());
    }
  };
  await fc.assert(fc.property(steps, check));
});

test('saving: lists of objects: are compared by content, whatever the order of their keys', () => {
  const base = { phones: [{ type: 'work', value: '1' }], note: '' };
  const own = { phones: [{ value: '1', type: 'work' }], note: 'Mine' };
  assert.deepEqual(changedFields(base, own), { note: 'Mine' });
  assert.deepEqual(merge(base, own, { phones: [], note: '' }), { phones: [], note: 'Mine' });
});
