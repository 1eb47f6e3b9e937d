/** Handles the hubs' requests for spam lessons (copy-api/mailflow/lesson-methods.ts). */
import { lessonMethods } from '../copy-api/mailflow/lesson-methods.ts';
import { type CopyHandler, committed } from './committed.ts';

export const lessonHandlers: readonly CopyHandler[] = [
  committed(lessonMethods.page, (store, { after }) => store.spamLessons.after(after)),
  committed(lessonMethods.piece, (store, { bodyId, offset, length }) => {
    store.spamLessons.checkReadable(bodyId);
    return store.body(bodyId, offset, offset + length);
  }),
];
