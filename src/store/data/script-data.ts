/** A mailbox's Sieve scripts, and what they remember from one message to the next (data-kind.ts). */
import * as v from 'valibot';
import { isProblem } from '../../base/problem.ts';
import { count, matching } from '../../base/wire/schemas.ts';
import { findScript, type ScriptSet, withActive, withScript } from '../../mail/sieve/script-set.ts';
import { MAX_MOVED_MARKS } from '../limits.ts';
import type { Mailbox } from '../mail-types.ts';
import { MARK_KEY_BYTES } from '../rules/rule-facts.ts';
import { planScripts } from '../rules/scripts.ts';
import { BY_MAILBOX, type DataKind, ONLY_MOVED, part, type Restorer } from './data-kind.ts';

/**
 * A script comes back inactive and under a name of its own, which no other script includes: it may be the one that a
 * thief had set up, or an outdated automatic reply.
 */
const restore: Restorer<{ readonly scripts?: ScriptSet }> = {
  merge(state, { id }, { scripts: saved = [] }) {
    let merged = state.queries.rules.scriptsOf(id);
    const notes: string[] = [];
    for (const { name, text } of saved.filter((script) => !merged.some((each) => each.text === script.text))) {
      try {
        const newName = freeName(merged, name);
        merged = withScript(merged, newName, text);
        notes.push(`The script "${name}" was restored as "${newName}". It is not active.`);
      } catch (error) {
        if (!isProblem(error)) throw error;
        notes.push(`Warning: the script "${name}" was not restored. ${error.message}`);
      }
    }
    return { facts: planScripts(state, id, merged), notes };
  },
};

function freeName(state: ScriptSet, name: string): string {
  for (let number = 1; ; number++) {
    const candidate = `${name} (restored${number === 1 ? '' : ` ${number}`})`;
    if (findScript(state, candidate) === undefined) return candidate;
  }
}

export const scripts: DataKind = {
  name: 'scripts',
  tables: { sieve_script: BY_MAILBOX },
  move: {
    mailbox: part({
      fields: {
        scripts: v.optional(v.array(v.strictObject({ name: v.string(), text: v.string(), isActive: v.boolean() }))),
      },
      read: ({ queries }, { id }: Mailbox) => {
        const own = queries.rules.scriptsOf(id);
        return own.length === 0 ? {} : { scripts: [...own] };
      },
      plan: (state, { id }, moved) => planScripts(state, id, moved.scripts ?? []),
    }),
  },
  export: ({ queries }, { id }) =>
    queries.rules.scriptsOf(id).map(({ name, text }) => ({ path: ['sieve', `${name}.sieve`], text })),
  restore,
  // The text stays, so that an administrator can see what it did.
  revoke: (state, { id }) => {
    const own = state.queries.rules.scriptsOf(id);
    const facts = planScripts(state, id, withActive(own, undefined));
    return own.filter(({ isActive }) => isActive).map(({ name }) => ({ kind: 'Script', name, facts }));
  },
};

/** Without these marks, a move would make every correspondent get the automatic reply again. */
export const scriptMarks: DataKind = {
  name: 'senders answered and ids seen by scripts',
  tables: { sieve_mark: BY_MAILBOX },
  move: {
    mailbox: part({
      fields: {
        marks: v.optional(
          v.array(
            v.strictObject({
              key: matching(new RegExp(`^[0-9a-f]{${2 * MARK_KEY_BYTES}}$`)),
              untilMs: count,
              note: count,
            }),
          ),
        ),
      },
      isSentLast: true,
      read: ({ queries }, { id }: Mailbox) => {
        const longest = queries.rules.marksOf(id).sort((one, other) => other.untilMs - one.untilMs);
        const marks = longest.slice(0, MAX_MOVED_MARKS);
        return { marks: marks.map(({ key, untilMs, note }) => ({ key: key.toString('hex'), untilMs, note })) };
      },
      plan: ({ wallMs }, { id: mailboxId }, moved) => {
        const marks = (moved.marks ?? []).map((mark) => ({ ...mark, mailboxId, key: Buffer.from(mark.key, 'hex') }));
        return marks.length === 0 ? [] : [{ type: 'MarksSet', nowMs: Math.floor(wallMs), marks }];
      },
    }),
  },
  ...ONLY_MOVED,
};
