/** What of a machine can hang while the rest of it goes on: how that begins, and what ends it. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { threadsOf } from '../../src/platform/process/thread-effort.ts';
import { compileC } from '../support/compile-c.ts';
import { freezeDisk } from '../support/own-disk.ts';
import { processOf, type Role, stopProcess } from '../support/role-processes.ts';
import type { Where } from './faults.ts';
import type { Machines, Shape } from './machines.ts';

export interface Hang {
  /** Returns what ends it. */
  readonly begin: (machines: Machines, host: string) => () => void;
  /** By itself, while the hang lasts: the other node serves, or this process is a new one. */
  readonly leadsTo: 'a takeover' | Role | 'nothing';
}

const SLOW = 'slow-disk';
const DISKS = ['copies', 'queues', 'log'];
let holdProgram = '';

/** Of machines on which all of these can be brought about. */
export function hangingShape(): Partial<Shape> {
  const [hold, slow] = [compileC('hangs.c', 'program'), compileC('hangs.c', 'library')];
  holdProgram = hold;
  return {
    furtherDisks: DISKS,
    environment: (folder) => ({ LD_PRELOAD: slow, SLOW_DISK: join(folder, SLOW) }),
    alsoReadAt: ['192.0.2.11', '192.0.2.12'],
  };
}

const stopped = (role: Role, leadsTo: Hang['leadsTo']): Hang => ({
  begin: (machines, host) => stopProcess(machines.processGroup(host), role),
  leadsTo,
});

const frozen = (disks: readonly string[], leadsTo: Hang['leadsTo']): Hang => ({
  begin: (machines, host) => {
    const thaws = disks.map((disk) => freezeDisk(join(machines.folder(host), disk)));
    return () => {
      for (const thaw of thaws) thaw();
    };
  },
  leadsTo,
});

const held = (role: Role, name: string, leadsTo: Hang['leadsTo']): Hang => ({
  begin: (machines, host) => {
    const id = processOf(machines.processGroup(host), role) ?? assert.fail(`${host} has no ${role}`);
    const thread = threadsOf(id).find((each) => each.name.startsWith(`${name} `)) ?? assert.fail(`no thread ${name}`);
    const holder = spawn(holdProgram, [String(thread.id)], { stdio: 'inherit' });
    return () => void holder.kill('SIGKILL');
  },
  leadsTo,
});

export const slowDisks: Hang = {
  begin: (machines, host) => {
    const flag = join(machines.folder(host), SLOW);
    writeFileSync(flag, '');
    return () => rmSync(flag);
  },
  leadsTo: 'nothing',
};

/** Of a node. `ifServing`: what follows where it is the one that serves. */
function ofNode(ifServing: Hang['leadsTo'], ofCopy: Hang['leadsTo']): Readonly<Record<string, Hang>> {
  return {
    'the process of its copy is stopped': stopped('copy', ofCopy),
    'its hub is stopped': stopped('hub', 'hub'),
    'its access process is stopped': stopped('access', 'access'),
    'its service is stopped': stopped('host', ifServing),
    'the disk of its copy is frozen': frozen(['copies'], ifServing),
    'the disk of its queue is frozen': frozen(['queues'], 'nothing'),
    'the disk of its log is frozen': frozen(['log'], 'nothing'),
    'the disk of its vote is frozen': frozen([''], 'nothing'),
    'all its disks are frozen': frozen(['', ...DISKS], ifServing),
    'each sync takes 200 ms': slowDisks,
  };
}

export const hangs: Readonly<Record<Where, Readonly<Record<string, Hang>>>> = {
  'the node that serves': ofNode('a takeover', 'a takeover'),
  'the other node': ofNode('nothing', 'copy'),
  'the third machine': {
    'its service is stopped': stopped('host', 'nothing'),
    'all its disks are frozen': frozen(['', ...DISKS], 'nothing'),
    'each sync takes 200 ms': slowDisks,
  },
};

/** Nobody notices these while nobody has work for them. */
export const threadHangs: Readonly<Record<string, Hang>> = {
  'the thread that writes its log is held': held('copy', 'log', 'a takeover'),
  'the thread of its content index is held': held('copy', 'index', 'nothing'),
};

export const stoppedShareProcess = stopped('share', 'share');
export const frozenQueue = frozen(['queues'], 'nothing');
export const heldQueueThread = held('hub', 'log', 'hub');
