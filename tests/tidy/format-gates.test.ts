/** The program runs only at the previous release's format level and at its own, so an older gate is dead code. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isTestFile, lineAt, readSources, readTexts, type SourceFile } from '../../scripts/source-tree.ts';
import { HIGHEST_LEVEL, neededLevel, PREVIOUS_LEVEL } from '../../src/base/format-levels.ts';

const sources = readSources('src').filter(({ path }) => !isTestFile(path) && path !== 'src/base/format-levels.ts');
/** These two pages tell how old data is lifted, and which level first wrote a stored format. */
const pages = readTexts('docs/**/*.md').filter(
  ({ path }) => !/(operations\/upgrade|internals\/formats)\.md$/.test(path),
);

const LITERAL_LEVEL =
  /(?:[fF]ormat|highest)Level(?:Of)?(?:\([^()]*\))? (?:[<>]=?|[=!]==) \d|\blevel: \d|_LEVEL = \d|mustWriteLevel\([^,;]*,\s*\d/g;
/** The words may be on two lines of a comment. */
const NAMED_LEVEL = /\b(?:format|below|from|needs|since|until)[\s*/]+level[\s*/]+(\d+)/gi;

function placesOf(files: readonly SourceFile[], pattern: RegExp): string[] {
  return files.flatMap(({ path, text }) =>
    [...text.matchAll(pattern)]
      .filter(([, level = 0]) => Number(level) <= PREVIOUS_LEVEL)
      .map(({ index }) => `${path}:${lineAt(text, index)}`),
  );
}

const isFound = (text: string, pattern: RegExp): boolean => placesOf([{ path: 'x.ts', text }], pattern).length > 0;

test('tidy: format gates: each is newer than the previous release, and is used', () => {
  const isUsed = (name: string) => sources.some(({ text }) => new RegExp(`\\bneededLevel\\.${name}\\b`).test(text));
  const dead = Object.entries<number>(neededLevel).filter(([name, level]) => level <= PREVIOUS_LEVEL || !isUsed(name));
  assert.deepEqual(dead, []);
});

test('tidy: format gates: only the one table has their numbers', () => {
  assert.deepEqual(placesOf(sources, LITERAL_LEVEL), []);
  for (const text of ['formatLevelOf(document) < 7', 'formatLevel >= 10', '{ level: 8 }', 'mustWriteLevel(it, 9, why)'])
    assert.ok(isFound(text, LITERAL_LEVEL), text);
});

test('tidy: format gates: no page, comment or message names a released level', () => {
  assert.deepEqual(placesOf([...sources, ...pages], NAMED_LEVEL), []);
  assert.ok(isFound(`From format\n * level ${PREVIOUS_LEVEL} on`, NAMED_LEVEL));
  assert.ok(!isFound(`From format level ${HIGHEST_LEVEL} on`, NAMED_LEVEL));
});
