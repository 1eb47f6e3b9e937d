/**
 * Loaded into every process of a demo. It kills all hosts at once when an upgrade first reaches a step, and leaves a
 * file of that step's name in the demo's folder. A migration is interrupted inside its transaction, on each node.
 */
const { closeSync, existsSync, openSync } = require('node:fs');
const { join } = require('node:path');

const folder = process.env['HOLDFAST_KILLED_DEMO'] ?? '';

/** @param {unknown} step */
function killOnce(step) {
  const mark = join(folder, `killed after ${String(step)}`);
  if (existsSync(mark)) return;
  const groups = require('./end-demo.ts').hostGroups(folder);
  closeSync(openSync(mark, 'w'));
  const own = require('../../src/tools/demo/processes.ts').runningGroup(join(folder, ownHost() ?? ''));
  for (const group of [...groups.filter((each) => each !== own), own]) if (group) process.kill(-group, 'SIGKILL');
}

function ownHost() {
  return process.argv.join('\n').match(/\/(mbx01-node\d|hub1|witness1)\b/)?.[1];
}

// The launcher may run on a Node that lacks SQLite.
if (ownHost() !== undefined && Number.parseInt(process.versions.node, 10) >= 24) {
  require('node:diagnostics_channel').subscribe('holdfast:upgrade-step', killOnce);
  const { prototype } = require('node:sqlite').DatabaseSync;
  const exec = Reflect.get(prototype, 'exec');
  prototype.exec = function (sql) {
    exec.call(this, sql);
    if (sql.includes('CREATE TABLE collection_object') && this.location()) killOnce(`migration on ${ownHost()}`);
  };
}
