/**
 * The operations on one owner's scripts, of which at most one is active (RFC 5804 2). Each returns the whole new set,
 * so one record holds a change, whatever the protocol.
 */

import type { Steps } from '../../base/async/turns.ts';
import { Problem } from '../../base/problem.ts';
import { KIB } from '../../base/units.ts';
import { isScriptName } from './check-arguments.ts';
import { sieveLimits } from './limits.ts';
import { parseScript, parseScriptInSteps } from './parse.ts';
import { shown } from './script-error.ts';

export interface NamedScript {
  readonly name: string;
  readonly text: string;
  readonly isActive: boolean;
}

export type ScriptSet = readonly NamedScript[];

/** Problem('ScriptTooLarge' | 'ScriptInvalid'); the message of the second begins with the line. */
export function* checkScript(text: string): Steps<void> {
  checkSize(Buffer.byteLength(text));
  yield* parseScriptInSteps(text);
}

/** Problem('ScriptNameInvalid' | 'ScriptTooLarge' | 'TooManyScripts' | 'NoRoomForScript') */
export function checkCapacity(scripts: ScriptSet, name: string, sizeBytes: number): void {
  checkName(name);
  checkSize(sizeBytes);
  const others = scripts.filter((each) => each.name !== name.normalize());
  if (others.length >= sieveLimits.scripts)
    throw new Problem('TooManyScripts', `Cannot store the script: ${others.length} already exist. Remove one first.`);
  if (others.reduce((sum, { text }) => sum + Buffer.byteLength(text), sizeBytes) > sieveLimits.allScriptsBytes) {
    const state = `the total size of all scripts would exceed ${sieveLimits.allScriptsBytes / KIB} KiB`;
    throw new Problem('NoRoomForScript', `Cannot store the script: ${state}. Remove one first.`);
  }
}

/**
 * Adds a script, or replaces the one of that name, which stays active if it was. Throws the Problems of checkCapacity
 * and checkScript.
 */
export function withScript(scripts: ScriptSet, name: string, text: string): ScriptSet {
  const changed = withCheckedScript(scripts, name, text);
  parseScript(text);
  return changed;
}

/** The same for a text that has passed checkScript. */
export function withCheckedScript(scripts: ScriptSet, name: string, text: string): ScriptSet {
  checkCapacity(scripts, name, Buffer.byteLength(text));
  const before = findScript(scripts, name);
  const script = { name: name.normalize(), text: text.toWellFormed(), isActive: before?.isActive === true };
  return [...scripts.filter((each) => each !== before), script];
}

/** If `name` is undefined, no script is active. Problem('ScriptNotFound') */
export function withActive(scripts: ScriptSet, name: string | undefined): ScriptSet {
  const chosen = name === undefined ? undefined : scriptCalled(scripts, name);
  return scripts.map((each) => ({ ...each, isActive: each === chosen }));
}

/** Problem('ScriptNotFound' | 'ScriptExists' | 'ScriptNameInvalid') */
export function withRenamed(scripts: ScriptSet, from: string, to: string): ScriptSet {
  const script = scriptCalled(scripts, from);
  checkName(to);
  if (findScript(scripts, to) !== undefined)
    throw new Problem('ScriptExists', `Cannot rename the script: ${shown(to)} exists. Choose another name.`);
  return scripts.map((each) => (each === script ? { ...each, name: to.normalize() } : each));
}

/** Problem('ScriptNotFound' | 'ScriptActive') */
export function withoutScript(scripts: ScriptSet, name: string): ScriptSet {
  const script = scriptCalled(scripts, name);
  if (script.isActive)
    throw new Problem('ScriptActive', `Cannot remove the script ${shown(name)}: it is active. Deactivate it first.`);
  return scripts.filter((each) => each !== script);
}

export function findScript(scripts: ScriptSet, name: string): NamedScript | undefined {
  return scripts.find((each) => each.name === name.normalize());
}

/** Problem('ScriptNotFound') */
export function scriptCalled(scripts: ScriptSet, name: string): NamedScript {
  const script = findScript(scripts, name);
  if (script === undefined)
    throw new Problem('ScriptNotFound', `Cannot find the script ${shown(name)}: there is none.`);
  return script;
}

function checkName(name: string): void {
  if (isScriptName(name)) return;
  const rule = `a name must have 1 to ${sieveLimits.nameCharacters} characters and no control characters`;
  throw new Problem('ScriptNameInvalid', `Cannot name a script ${shown(name)}: ${rule}.`);
}

function checkSize(sizeBytes: number): void {
  if (sizeBytes <= sieveLimits.scriptBytes) return;
  const state = `it has ${sizeBytes} bytes, and the limit is ${sieveLimits.scriptBytes / KIB} KiB`;
  throw new Problem('ScriptTooLarge', `Cannot store the script: ${state}. Shorten it, or split it with include.`);
}
