/**
 * Stores a user's own properties of homes and of other mailboxes' collections. They are objects of a hidden collection
 * in her mailbox, so they move, fail over and are erased with it, and the collection's owner never sees them.
 */
import { neededLevel } from '../../base/format-levels.ts';
import { Problem } from '../../base/problem.ts';
import { PERSONAL_PROPERTIES } from '../../mail/collection-names.ts';
import type { CollectionIndex } from '../../store/collections/collection-index.ts';
import { davLimits } from '../limits.ts';
import { addBounded } from '../scheduling/stored-meetings.ts';
import { asWriter, type Handlers, type MailboxContext, notPermitted } from './context.ts';

export const personalHandlers = {
  changePersonal: (served, { subject, properties, ...access }) =>
    asWriter(served, access, async (context) => {
      if (context.role !== 'owner' || served.store.formatLevel < neededLevel.personalProperties) throw notPermitted();
      const earlier = propertiesIn(await indexOf(context), subject);
      const kept = Object.entries({ ...earlier, ...properties }).filter(([, value]) => value !== null);
      const text = JSON.stringify(Object.fromEntries(kept));
      if (text === JSON.stringify(earlier)) return;
      if (Buffer.byteLength(text) > davLimits.personalBytes)
        throw new Problem(
          'PropertiesTooLarge',
          `Cannot store the properties: together they may have ${davLimits.personalBytes} bytes. Shorten them.`,
        );
      const write = { name: subject, next: { uid: subject, subject: 'Calendar settings', text } };
      await addBounded(context, PERSONAL_PROPERTIES, davLimits.personalSubjects, write, { isAutomatic: true });
    }),
} satisfies Partial<Handlers>;

/** In the order of the subjects. */
export async function personalProperties(context: MailboxContext, subjects: readonly string[]) {
  const index = await indexOf(context);
  return subjects.map((subject) => propertiesIn(index, subject));
}

function indexOf(context: MailboxContext): Promise<CollectionIndex | undefined> {
  return context.index({ folder: context.store.collections.find(context.mailbox.id, PERSONAL_PROPERTIES)?.folder });
}

function propertiesIn(index: CollectionIndex | undefined, subject: string): Record<string, string> {
  const entry = index?.get(subject);
  return index && entry ? (JSON.parse(index.text(entry)) as Record<string, string>) : {};
}
