/** The content indexes that the releases have left in tests/released. */

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { runToEnd } from '../../base/async/turns.ts';
import { openReader } from '../../store/database/database.ts';
import { INDEX_VERSION, metaValue, VERDICT } from '../../store/index/index-file.ts';
import { SearchIndexer } from '../../store/index/search-indexer.ts';
import { CONTENT_INDEX_NAME } from './content-index.ts';
import { openIndexes } from './content-index-files.ts';
import { PackReader } from './pack-reader.ts';

const RELEASED = fileURLToPath(new URL('../../../tests/released/', import.meta.url));
const COPY = 'demo/mbx01-node1/copies/First Storage Group';

function madeOf(path: string): string {
  const file = new DatabaseSync(path);
  const made = String(metaValue(file, 'made'));
  file.close();
  return made;
}

for (const release of readdirSync(RELEASED)) {
  test(`content index: as ${release} has left it: it is kept if it has today's version, or else built again`, (t) => {
    const root = mkdtempSync(join(tmpdir(), 'holdfast-released-index-'));
    t.after(() => rmSync(root, { recursive: true }));
    execFileSync('tar', ['xJf', join(RELEASED, release, 'demo.tar.xz'), '-C', root, COPY]);
    const folder = join(root, COPY);
    const path = join(folder, CONTENT_INDEX_NAME);
    const [version, signature = ''] = madeOf(path).split(' ');
    const { index, connection, former } = openIndexes(path, Buffer.from(signature, 'hex'));
    assert.deepEqual([index.lastBodyId > 0, former], [Number(version) === INDEX_VERSION, undefined]);
    const [reader, packs] = [openReader(join(folder, 'database.sqlite')), new PackReader(join(folder, 'packs'))];
    const indexer = new SearchIndexer({ index, reader, readBody: (place) => packs.body(place) });
    while (indexer.step());
    const bodyIds = [...index.documents({ first: 0, last: index.lastBodyId }).keys()];
    const queries = ['e', 'nowhereatall'].map((text) => ({ field: 'text', text }) as const);
    const found = runToEnd(index.lookUp(queries)(bodyIds)).map((verdicts) => verdicts.includes(VERDICT.found));
    assert.deepEqual(found, [true, false]);

    for (const each of [connection, reader, packs]) each.close();
    assert.equal(madeOf(path), `${INDEX_VERSION} ${signature}`);
    assert.deepEqual(
      readdirSync(folder).filter((name) => name.startsWith(CONTENT_INDEX_NAME)),
      [CONTENT_INDEX_NAME],
    );
  });
}
