/** Changes to an email's folders and keywords, as JMAP patches: applying one locally, and reversing it. */
import type { EmailSummary } from './types.ts';

/** For example `{ 'keywords/$seen': true, 'mailboxIds/F1': null }`. */
export type Patch = Readonly<Record<string, true | null>>;
export type EmailState = Pick<EmailSummary, 'id' | 'threadId' | 'mailboxIds' | 'keywords'>;

export const STATE_PROPERTIES = ['id', 'threadId', 'mailboxIds', 'keywords'];

const split = (path: string) => path.split('/') as ['mailboxIds' | 'keywords', string];

export function applyPatch<T extends EmailState>(email: T, patch: Patch): T {
  const sets = { mailboxIds: { ...email.mailboxIds }, keywords: { ...email.keywords } };
  for (const [path, value] of Object.entries(patch)) {
    const [property, key] = split(path);
    if (value) sets[property][key] = true;
    else delete sets[property][key];
  }
  return { ...email, ...sets };
}

/** Drops the entries that would change nothing, so that the inverse restores exactly the earlier state. */
export function minimalPatch(email: EmailState, patch: Patch): Patch {
  const entries = Object.entries(patch).filter(([path, value]) => {
    const [property, key] = split(path);
    return (email[property][key] ?? null) !== value;
  });
  return Object.fromEntries(entries);
}

export function invertPatch(patch: Patch): Patch {
  return Object.fromEntries(Object.entries(patch).map(([path, value]) => [path, value ? null : true]));
}
