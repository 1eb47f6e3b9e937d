/** Finds the rule that a form is editing in a list that another tab has changed. Rules have no ids. */
import { isSame } from '../../parts/saving.ts';
import type { OutputOf } from '../server.ts';

export type Rule = OutputOf<'rules'>['rules']['rules'][number];

/** Without the id of its folder, which the server adds. */
const contentOf = ({ folderId: _id, ...rule }: Rule) => rule;

/**
 * The index in `now` of the rule that had `index` in `before`, or the length of `now` if it is gone or was never saved.
 * `own` is the form's version, which an attempt without a response may have saved.
 */
export function findAgain(before: readonly Rule[], index: number, own: Rule, now: readonly Rule[]): number {
  const isEqual = (one: Rule, other: Rule): boolean => isSame(contentOf(one), contentOf(other));
  const unclaimed = new Set(now.keys());
  let unchanged: number | undefined;
  for (const [at, rule] of before.entries()) {
    const found = unclaimed.values().find((each) => isEqual(now[each]!, rule));
    if (found !== undefined) unclaimed.delete(found);
    if (at === index) unchanged = found;
  }
  const among = (test: (rule: Rule) => boolean) => unclaimed.values().find((each) => test(now[each]!));
  const edited = before[index];
  const successor =
    edited &&
    (among(({ name }) => name === edited.name) ?? among(({ conditions }) => isSame(conditions, edited.conditions)));
  return unchanged ?? among((rule) => isEqual(rule, own)) ?? successor ?? now.length;
}
