/**
 * Copies the subject tags and disclaimers that were added to an outsider's mail into its event, which users see without
 * the mail. An internal property records the additions, so that they can be removed again.
 */
import type { Warnings } from '../../mail/transit/delivery-trace.ts';
import { type Jcal, propertyOf, textOf } from '../jcal.ts';
import { INTERNAL, pick, setProperty, setText } from './parts.ts';

const ADDED = { summary: `${INTERNAL}tag`, description: `${INTERNAL}warning` } as const;

export function addWarnings(part: Jcal, { tag, text }: Warnings): void {
  if (tag !== '') prepend(part, 'summary', `${tag} `);
  if (text === '') return;
  prepend(part, 'description', `${text}\n\n`);
  // Clients prefer the HTML description, which lacks the warning, so it is removed.
  part[1] = part[1].filter(([name]) => name !== 'x-alt-desc');
}

function prepend(part: Jcal, name: keyof typeof ADDED, prefix: string): void {
  const text = textOf(part, name) ?? '';
  const { altrep: _, ...parameters } = propertyOf(part, name)?.[1] ?? {};
  const isPresent = text.startsWith(prefix);
  setProperty(part, [name, parameters, 'text', isPresent ? text : prefix + text]);
  if (!isPresent) setText(part, ADDED[name], String(prefix.length));
}

export function removeWarnings(part: Jcal): void {
  for (const [name, note] of Object.entries(ADDED)) {
    const length = Number(textOf(part, note) ?? 0);
    if (length === 0) continue;
    const text = textOf(part, name)?.slice(length) ?? '';
    setProperty(part, [name, propertyOf(part, name)?.[1] ?? {}, 'text', text]);
    part[1] = part[1].filter(([each]) => each !== note && (each !== name || text !== ''));
  }
}

/** Call it when the attendee has replaced the text `before`. What she has left of its warning is now her own text. */
export function forgetLostWarning(part: Jcal, name: string, before: string): void {
  const [, note = ''] = Object.entries(ADDED).find(([each]) => each === name) ?? [];
  const warning = before.slice(0, Number(textOf(part, note) ?? 0));
  if (!textOf(part, name)?.startsWith(warning)) part[1] = part[1].filter(([each]) => each !== note);
}

/** A copy, without alarms. */
export function withoutWarnings(part: Jcal): Jcal {
  const copy = pick(part, () => true);
  removeWarnings(copy);
  return copy;
}
