/** Handles the request that changes a user's own properties (service/personal-objects.ts). */
import { Problem } from '../../base/problem.ts';
import { PERSONAL_PROPERTIES } from '../../mail/collection-names.ts';
import { davLimits } from '../limits.ts';
import { addBounded } from '../scheduling/stored-meetings.ts';
import { asWriter, checkExpected, type Handlers, notPermitted } from '../service/context.ts';
import { personalProperties } from '../service/personal-objects.ts';

export const personalHandlers = {
  changePersonal: (served, { subject, properties, expected, ...access }) =>
    asWriter(served, access, async (context) => {
      if (context.role !== 'owner') throw notPermitted();
      const [earlier] = await personalProperties(context, [subject]);
      checkExpected(earlier, expected);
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
