/** Splits and ranks the selectors of a style sheet. */

/** Commas within brackets belong to one selector. */
export function splitSelectors(list: string): string[] {
  return (list.match(/(?:[^,([]|\([^()]*\)|\[[^[\]]*\])+/g) ?? []).map((selector) => selector.trim());
}

/** A number that sorts like CSS specificity. Each attribute and pseudo-class counts as a class. */
export function specificity(selector: string): number {
  const plain = selector.replace(/\[[^[\]]*\]/g, '.a').replace(/\([^()]*\)/g, '');
  const count = (pattern: RegExp): number => Math.min(99, plain.match(pattern)?.length ?? 0);
  return count(/#/g) * 10_000 + count(/[.:]/g) * 100 + count(/(?:^|[\s>+~])[a-z]/gi);
}
