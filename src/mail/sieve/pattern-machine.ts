/**
 * Runs a pattern over a text with Pike's VM: all paths advance together, one character at a time, and paths that meet
 * merge. The time is proportional to the two sizes. JavaScript's RegExp backtracks, so one pattern could stall a
 * storage group. The match is leftmost-longest, as in POSIX, and its groups are those of the first path to reach it.
 */
import type { Steps } from '../../base/async/turns.ts';
import type { Budget } from './budget.ts';
import type { Assertion, CharacterSet } from './pattern.ts';
import { GROUPS, type Instruction, type Program } from './pattern-program.ts';

/** The start or the end of a group. Paths share the positions that they saved before they forked. */
interface Saved {
  readonly slot: number;
  readonly position: number;
  readonly before: Saved | undefined;
}

interface MatchThread {
  /** The path's next instruction. */
  readonly at: number;
  /** The position in the text at which the path began. */
  readonly start: number;
  readonly saved: Saved | undefined;
}

export class PatternMachine {
  readonly #program: Program;
  readonly #text: string;
  readonly #ignoresCase: boolean;
  /** For each instruction, the position at which a path last reached it. */
  readonly #reachedAt: number[];
  #steps = 0;

  /** `ignoresCase` applies to ASCII letters only. */
  constructor(program: Program, text: string, ignoresCase: boolean) {
    this.#program = program;
    this.#text = text;
    this.#ignoresCase = ignoresCase;
    this.#reachedAt = program.instructions.map(() => -1);
  }

  /** The match and its groups; undefined when there is none. */
  *find(budget: Budget): Steps<readonly string[] | undefined> {
    const { instructions, isAnchored } = this.#program;
    const text = this.#text;
    let best: { readonly way: MatchThread; readonly end: number } | undefined;
    let ways: MatchThread[] = [];
    for (let position = 0; position <= text.length;) {
      const mayBegin = best === undefined && (position === 0 || !isAnchored);
      if (mayBegin) this.#add(ways, { at: 0, start: position, saved: undefined }, position);
      else if (ways.length === 0) break;
      const code = text.codePointAt(position) ?? -1;
      const behind = position + (code > 0xffff ? 2 : 1);
      const next: MatchThread[] = [];
      for (const way of ways) {
        const { at, start, saved } = way;
        const instruction = instructions[at] as Instruction;
        if (best !== undefined && start > best.way.start) break;
        if (instruction.kind !== 'set') best = { way, end: position };
        else if (this.#takes(instruction, code)) this.#add(next, { at: at + 1, start, saved }, behind);
      }
      [ways, position] = [next, behind];
      if (budget.spend(this.#steps)) yield;
      this.#steps = 0;
    }
    return best && groupsOf(text, best.way, best.end);
  }

  /** Follows a path to all instructions that wait for a character or match, the preferred ones first. */
  #add(ways: MatchThread[], first: MatchThread, position: number): void {
    const open = [first];
    for (let way = open.pop(); way !== undefined; way = open.pop()) {
      const { at, start, saved } = way;
      if (this.#reachedAt[at] === position) continue;
      this.#reachedAt[at] = position;
      this.#steps += 1;
      const step = this.#program.instructions[at] as Instruction;
      if (step.kind === 'fork') open.push({ at: step.or, start, saved }, { at: step.to, start, saved });
      else if (step.kind === 'jump') open.push({ at: step.to, start, saved });
      else if (step.kind === 'save')
        open.push({ at: at + 1, start, saved: { slot: step.slot, position, before: saved } });
      else if (step.kind !== 'assertion') ways.push(way);
      else if (holds(step.at, this.#text, position)) open.push({ at: at + 1, start, saved });
    }
  }

  #takes({ ranges, isNegated }: CharacterSet, code: number): boolean {
    this.#steps += ranges.length >> 3;
    const other = this.#ignoresCase && isLetter(code) ? code ^ 0x20 : code;
    for (let index = 0; index < ranges.length; index += 2) {
      const [first, last] = [ranges[index] as number, ranges[index + 1] as number];
      if ((code >= first && code <= last) || (other >= first && other <= last)) return !isNegated;
    }
    return isNegated && code >= 0;
  }
}

/** A group that matched several times has its last match. */
function groupsOf(text: string, { start, saved }: MatchThread, end: number): readonly string[] {
  const slots: (number | undefined)[] = [start, end];
  for (let each = saved; each !== undefined; each = each.before) slots[each.slot] ??= each.position;
  return Array.from({ length: GROUPS }, (_, group) => text.slice(slots[2 * group] ?? 0, slots[2 * group + 1] ?? 0));
}

function holds(at: Assertion, text: string, position: number): boolean {
  if (at === 'start' || at === 'end') return position === (at === 'start' ? 0 : text.length);
  const [before, behind] = [/\w/.test(text.charAt(position - 1)), /\w/.test(text.charAt(position))];
  if (at === 'word-start' || at === 'word-end') return before !== behind && behind === (at === 'word-start');
  return (before !== behind) === (at === 'boundary');
}

function isLetter(code: number): boolean {
  return (code | 0x20) >= 0x61 && (code | 0x20) <= 0x7a;
}
