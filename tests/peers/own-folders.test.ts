/** A program that keeps folders of its own in step with the server, again and again. */
import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { sharedDemo } from '../support/shared-demo.ts';
import { skipWithout } from '../support/skip-without.ts';
import { inFolder, readMaildir, runMbsync } from './reading-clients.ts';

/** `Entw\u00fcrfe` as a Mac writes it, with the dots as a letter of their own, and as others do; in modified UTF-7. */
const spellings = ['Entwu&Awg-rfe', 'Entw&APw-rfe'];

for (const [index, name] of spellings.entries()) {
  const title = `peers: mbsync makes the folder ${name} and comes again: it finds its own folder, and no second one`;
  test(title, { skip: skipWithout(['mbsync']) }, async (t) => {
    const demo = await sharedDemo(t);
    const account = demo.description.users[index];
    assert.ok(account !== undefined);
    await inFolder(async (folder) => {
      for (const part of ['cur', 'new', 'tmp']) mkdirSync(join(folder, name, part), { recursive: true });
      for (const round of [1, 2, 3]) {
        writeFileSync(join(folder, name, 'new', `${round}.round.here`), `Subject: ${round}\n\nx\n`);
        await runMbsync(demo, account, folder, ['Patterns *', 'Create Both']);
      }
      assert.equal(readMaildir(join(folder, name)).length, 3);
      assert.deepEqual(
        readdirSync(folder).filter((each) => each.startsWith('Entw')),
        [name],
      );
    });
  });
}
