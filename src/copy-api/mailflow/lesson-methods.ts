/** The requests by which a hub fetches the spam lessons of a storage group (store/spam-lessons). */
import * as v from 'valibot';
import { neededLevel } from '../../base/format-levels.ts';
import { MIB } from '../../base/units.ts';
import { BYTES, defineMethod } from '../../base/wire/method.ts';
import { count } from '../../base/wire/schemas.ts';
import { byHubs } from '../copy-protocol.ts';

export const lessonPosition = v.object({ lsn: count, bodyId: count });

const lesson = v.object({
  ...lessonPosition.entries,
  isSpam: v.boolean(),
  message: v.nullable(v.object({ address: v.string(), sizeBytes: count })),
});
const common = { ...byHubs, timeoutMs: 10_000, level: neededLevel.spamLessons };

export const lessonMethods = {
  /** The next page, in order. It is empty when the hub has all lessons. */
  page: defineMethod('spam-lessons', {
    ...common,
    request: v.object({ after: v.optional(lessonPosition) }),
    response: v.array(lesson),
  }),
  /** Problem('LessonNotFound' | 'BodyDamaged') */
  piece: defineMethod('spam-lesson-piece', {
    ...common,
    request: v.object({ bodyId: count, offset: count, length: v.pipe(count, v.maxValue(MIB)) }),
    response: BYTES,
  }),
};
