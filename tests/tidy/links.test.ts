import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { projectRoot, readTexts } from '../../scripts/source-tree.ts';

const pages = new Map(
  readTexts('*.md', 'docs/**/*.md').map(({ path, text }) => [path, text.replace(/^```[\s\S]*?^```/gm, '')]),
);

/** As GitHub makes them. */
function anchorsOf(text: string): readonly string[] {
  const headings = [...text.matchAll(/^#+ (.*)$/gm)].map(([, heading = '']) => heading.toLowerCase());
  return headings.map((heading) => heading.replace(/[^\p{L}\p{N} _-]/gu, '').replaceAll(' ', '-'));
}

function leadsSomewhere(from: string, link: string): boolean {
  const [file = '', anchor] = link.split('#');
  const path = file === '' ? from : join(dirname(from), file);
  if (anchor === undefined) return existsSync(join(projectRoot, path));
  return anchorsOf(pages.get(path) ?? '').includes(anchor);
}

test('links: between the pages: each leads to a file that is there, and to one of its headings', () => {
  const links = [...pages].flatMap(([path, text]) =>
    [...text.matchAll(/\]\((?!https?:)([^)]+)\)/g)].map(([, link = '']) => ({ path, link })),
  );
  assert.ok(links.length > 100);
  assert.deepEqual(
    links.filter(({ path, link }) => !leadsSomewhere(path, link)),
    [],
  );
});
