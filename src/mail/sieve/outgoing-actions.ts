/**
 * Finds what a mailbox's scripts can send, without running them: redirects, notifications and automatic replies.
 * Conditions are not evaluated, so the result includes every action that some message could trigger.
 */
import { singleAddressOf } from './check-arguments.ts';
import { sieveLimits } from './limits.ts';
import { parseMailto } from './mailto.ts';
import { parseScript } from './parse.ts';
import type { Command, Script } from './script.ts';
import { ScriptError, shown } from './script-error.ts';
import { findScript, type NamedScript, type ScriptSet } from './script-set.ts';
import { hasReferences } from './variables.ts';

export interface OutgoingAction {
  /** `computed` is a redirect whose target contains a variable, so it can go to any address. */
  readonly kind: 'redirect' | 'computed' | 'reply';
  /** An address; for `computed`, the expression and the addresses that the scripts assign; '' for a reply. */
  readonly target: string;
  /** The target gets a notification instead of the message. */
  readonly isNotification?: true;
  /** The script that contains the action. */
  readonly script: string;
  readonly isGlobal: boolean;
}

export interface ScriptSets {
  readonly personal: ScriptSet;
  readonly global: ScriptSet;
}

/** The maximum number of assigned addresses that are shown with a computed target. */
const MAX_ASSIGNED = 3;
/** Command names cannot be encoded, so a script without these words need not be parsed. */
const RELEVANT = /redirect|notify|vacation|include|\bset\b/i;

/** Returns the distinct actions of the active script at `start` and of all scripts that it includes. */
export function outgoingActions(sets: ScriptSets, start: keyof ScriptSets): readonly OutgoingAction[] {
  const reached = reachedScripts(sets, start);
  const assigned = new Set(reached.flatMap(({ commands }) => commands.flatMap(assignedAddress)));
  const hint = assigned.size === 0 ? '' : ` (set to ${[...assigned].slice(0, MAX_ASSIGNED).join(', ')})`;
  const actions = new Map<string, OutgoingAction>();
  for (const { name: script, isGlobal, commands, hasVariables } of reached) {
    for (const action of commands.flatMap((command) => actionsOf(command, hasVariables, hint)))
      actions.set(JSON.stringify([action, script, isGlobal]), { ...action, script, isGlobal });
  }
  return [...actions.values()];
}

/** Returns the actions of the personal scripts that the organisation's includes. These run even if none is active. */
export function includedActions(sets: ScriptSets): readonly OutgoingAction[] {
  return mayIncludePersonal(sets.global) ? outgoingActions(sets, 'global').filter(({ isGlobal }) => !isGlobal) : [];
}

/** Whether a change must not parse these scripts: that takes the thread of all sessions, for one short command. */
export function isTooLarge(scripts: ScriptSet): boolean {
  return scripts.reduce((sum, { text }) => sum + text.length, 0) > sieveLimits.scriptBytes;
}

export function mayIncludePersonal(global: ScriptSet): boolean {
  return global.some(({ isActive, text }) => isActive && /include/i.test(text));
}

function actionsOf(
  { name, values }: Command,
  hasVariables: boolean,
  hint: string,
): readonly Omit<OutgoingAction, 'script' | 'isGlobal'>[] {
  const text = values[0]?.[0] ?? '';
  if (name === 'vacation') return [{ kind: 'reply', target: '' }];
  if (name !== 'redirect' && name !== 'notify') return [];
  const form = name === 'notify' && ({ isNotification: true } as const);
  // A variable anywhere in a URI can add recipients.
  if (hasVariables && hasReferences(text)) return [{ kind: 'computed', target: `${shown(text)}${hint}`, ...form }];
  const targets = unlessInvalid(() => (form ? notifiedBy(text) : [singleAddressOf(text).address]));
  return targets?.map((target) => ({ kind: 'redirect', target, ...form })) ?? [];
}

function notifiedBy(uri: string): readonly string[] {
  const { to, cc } = parseMailto(uri);
  return [...to, ...cc];
}

function assignedAddress({ name, values }: Command): readonly string[] {
  const text = values[1]?.[0] ?? '';
  if (name !== 'set' || !text.includes('@')) return [];
  const address = unlessInvalid(() => singleAddressOf(text).address);
  return address === undefined ? [] : [address];
}

/** Each script is visited once, so scripts that include each other end the walk. */
function reachedScripts(sets: ScriptSets, start: keyof ScriptSets) {
  const active = sets[start].find(({ isActive }) => isActive);
  const pending = new Map<NamedScript, boolean>(active && [[active, start === 'global']]);
  const reached = [];
  for (const [{ name, text }, isGlobal] of pending) {
    const script: Script | undefined = RELEVANT.test(text) ? unlessInvalid(() => parseScript(text)) : undefined;
    const commands = flattened(script?.commands ?? []);
    reached.push({ name, isGlobal, commands, hasVariables: script?.extensions.has('variables') === true });
    for (const { tags, values } of commands.filter((command) => command.name === 'include')) {
      const location = tags['location']?.name === 'global' ? 'global' : 'personal';
      const included = findScript(sets[location], values[0]?.[0] ?? '');
      if (included !== undefined) pending.set(included, location === 'global');
    }
  }
  return reached;
}

function flattened(commands: readonly Command[]): readonly Command[] {
  return commands.flatMap((command) => [command, ...flattened(command.block)]);
}

/** An invalid script or address fails at delivery, and then sends nothing. */
function unlessInvalid<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (error instanceof ScriptError) return undefined;
    throw error;
  }
}
