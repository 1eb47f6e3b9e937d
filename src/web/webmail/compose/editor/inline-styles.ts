/** Applies a document's style sheets to its elements. Outlook, Word and Excel keep most of their formatting there. */
import { composeLimits } from '../draft/limits.ts';
import { specificity, splitSelectors } from './selectors.ts';

interface Rule {
  readonly selector: string;
  readonly style: CSSStyleDeclaration;
  readonly rank: number;
}

/** `root` is in an inert document. Rules for media and states are ignored. */
export function inlineStyleSheets(root: HTMLElement): void {
  const rules = rulesOf(root);
  if (rules.length === 0) return;
  // Each selector visits every element.
  const affordable = Math.floor(composeLimits.selectorTests / root.querySelectorAll('*').length);
  let remaining: number = composeLimits.inlinedStyles;
  // The strongest rule comes first, so that a property is only ever set where it is missing.
  for (const { selector, style } of rules.slice(0, affordable).sort(byRank).reverse()) {
    for (const { style: own } of matching(root, selector)) {
      remaining -= style.length;
      if (remaining < 0) return;
      for (const name of style) {
        const priority = style.getPropertyPriority(name);
        const wins = own.getPropertyValue(name) === '' || priority > own.getPropertyPriority(name);
        if (wins) own.setProperty(name, style.getPropertyValue(name), priority);
      }
    }
  }
}

function byRank(one: Rule, other: Rule): number {
  return one.rank - other.rank;
}

/** A constructed sheet belongs to no document, so it loads and styles nothing. */
function rulesOf(root: HTMLElement): Rule[] {
  return [...root.querySelectorAll('style')].flatMap(({ textContent, media }) => {
    if (!/^\s*(all|screen)?\s*$/i.test(media)) return [];
    const sheet = new CSSStyleSheet();
    sheet.replaceSync(textContent);
    return [...sheet.cssRules]
      .filter((rule) => rule instanceof CSSStyleRule)
      .filter(({ style }) => style.length > 0)
      .flatMap(({ selectorText, style }) =>
        splitSelectors(selectorText).map((selector) => ({ selector, style, rank: specificity(selector) })),
      );
  });
}

/** The cost of `:has` and of sibling selectors can grow with the square of the document. */
function matching(root: HTMLElement, selector: string): Iterable<HTMLElement> {
  try {
    return /:has|~| of /.test(selector) ? [] : root.querySelectorAll<HTMLElement>(selector);
  } catch (error) {
    // A selector with a namespace is valid only in its sheet.
    if (error instanceof DOMException) return [];
    throw error;
  }
}
