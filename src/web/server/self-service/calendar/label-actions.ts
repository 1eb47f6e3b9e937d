/** The webmail's actions for the names and colours of labels (dav/front/labels.ts). All can be repeated. */
import * as v from 'valibot';
import { Problem } from '../../../../base/problem.ts';
import { matching, text } from '../../../../base/wire/schemas.ts';
import { labelsOf, labelsSubject, labelLimits as limits, storedLabel } from '../../../../dav/front/labels.ts';
import { changePersonal, readPersonal } from '../../../../dav/front/personal-properties.ts';
import type { Visit } from '../action.ts';
import { action, davUser } from './dav-user.ts';

/** The two excluded names are not safe as keys of an object. */
const keyword = matching(/^(?!constructor$|prototype$)[a-z\d][a-z\d_]{0,63}$/);
const name = v.pipe(text(limits.nameCharacters), v.trim(), v.nonEmpty());
const colour = matching(/^#[\da-f]{6}$/);
/** As `labels` has returned it, or null for a new label. */
const version = v.nullish(text(256));

const subjectOf = (visit: Visit) => labelsSubject(davUser(visit).guid);

async function readLabels(visit: Visit) {
  const [stored] = await readPersonal(visit.dav, davUser(visit), [subjectOf(visit)]);
  return labelsOf(stored).map((label) => ({ ...label, version: storedLabel(label) }));
}

async function change(visit: Visit, key: string, value: string | null, before?: string | null) {
  const expected = before === undefined ? undefined : { [key]: before };
  await changePersonal(visit.dav, davUser(visit), subjectOf(visit), { [key]: value }, expected);
  return await readLabels(visit);
}

export const labelActions = {
  labels: action({}, readLabels),
  'save-label': action({ keyword, name, colour, version }, async (visit, label) => {
    const others = (await readLabels(visit)).filter((each) => each.keyword !== label.keyword);
    if (others.length >= limits.labels)
      throw new Problem('PropertiesTooLarge', `Cannot add the label: you have ${limits.labels} already. Delete one.`);
    return await change(visit, label.keyword, storedLabel(label), label.version);
  }),
  'delete-label': action({ keyword }, (visit, label) => change(visit, label.keyword, null)),
};
