/**
 * The webmail's actions for the senders whose remote pictures load at once. They are personal properties, one for each
 * address, and have no effect on delivery. Both actions can be repeated.
 */
import * as v from 'valibot';
import { isProblem, Problem } from '../../../../base/problem.ts';
import { text } from '../../../../base/wire/schemas.ts';
import { changePersonal, pictureSenders, readPersonal } from '../../../../dav/front/personal-properties.ts';
import { MAX_ADDRESS_BYTES } from '../../../../mail/limits.ts';
import type { Visit } from '../action.ts';
import { action, davUser } from '../calendar/dav-user.ts';

const sender = v.pipe(text(MAX_ADDRESS_BYTES), v.includes('@'));

const subjectOf = (visit: Visit) => pictureSenders(davUser(visit).guid);

export const pictureActions = {
  'picture-senders': action({}, async (visit) => {
    const [stored = {}] = await readPersonal(visit.dav, davUser(visit), [subjectOf(visit)]);
    return Object.keys(stored).sort();
  }),
  'set-picture-sender': action({ sender, isOn: v.boolean() }, async (visit, given) => {
    try {
      await changePersonal(visit.dav, davUser(visit), subjectOf(visit), { [given.sender]: given.isOn ? '' : null });
    } catch (cause) {
      if (!isProblem(cause, 'PropertiesTooLarge')) throw cause;
      throw new Problem(cause.code, 'Cannot add the sender: the list is full. Remove some in the settings.', { cause });
    }
  }),
};
