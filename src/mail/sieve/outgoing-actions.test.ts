import assert from 'node:assert/strict';
import { test } from 'node:test';
import { outgoingActions } from './outgoing-actions.ts';

const REQUIRE = 'require ["include", "variables", "vacation", "copy", "encoded-character"];';

/** The first script is the active one. */
function setOf(scripts: Record<string, string>) {
  return Object.entries(scripts).map(([name, text], index) => ({ name, text: REQUIRE + text, isActive: index === 0 }));
}

function found(personal: Record<string, string>, global: Record<string, string> = {}) {
  const actions = outgoingActions({ personal: setOf(personal), global: setOf(global) }, 'personal');
  return actions.map(
    ({ kind, target, script, isGlobal }) => `${isGlobal ? 'global ' : ''}${script}: ${kind} ${target}`,
  );
}

test('outgoing actions: nested blocks, odd spellings and repetitions: each address is found once', () => {
  const nested = 'if false { if true { REDIRECT :copy "Eve <eve@far.test>"; } else { vacation "Away"; } }';
  const encoded = `redirect "$\{hex:61}@far.test"; redirect "eve@far.test"; # redirect "comment@far.test";`;
  assert.deepEqual(found({ main: nested + encoded }), [
    'main: redirect eve@far.test',
    'main: reply ',
    'main: redirect a@far.test',
  ]);
});

test('outgoing actions: includes: followed through cycles and global scripts, and unused scripts are ignored', () => {
  const personal = {
    main: 'include "inner"; include :optional "absent";',
    inner: 'include :once "main"; include :global "inner"; redirect "a@far.test";',
    unused: 'redirect "b@far.test";',
    broken: 'redirect;',
  };
  assert.deepEqual(found(personal, { first: 'redirect "c@far.test";', inner: 'include "broken"; vacation "x";' }), [
    'inner: redirect a@far.test',
    'global inner: reply ',
  ]);
});

test('outgoing actions: a target with a variable: shown with the addresses that the scripts assign', () => {
  const scripts = {
    main: `global "to"; include "inner"; redirect "$\{to}";`,
    inner: 'set "global.to" "eve@far.test";',
  };
  assert.deepEqual(found(scripts), [`main: computed "$\{to}" (set to eve@far.test)`]);
});
