/** The active copy's responses about references between storage groups (copy-api/reference-methods.ts). */
import { directoryLimits } from '../../copy-api/limits.ts';
import { referenceMethods } from '../../copy-api/reference-methods.ts';
import { type CopyResponse, committed } from '../committed.ts';

export const referenceHandlers: readonly CopyResponse[] = [
  committed(referenceMethods.find, ({ people }, { guids }) =>
    guids.map((guid) => people.references.find(guid) ?? null),
  ),
  committed(referenceMethods.targets, ({ people }, references) =>
    references.map((reference) => people.references.targets(reference) ?? null),
  ),
  committed(referenceMethods.page, ({ people }, { after }) =>
    people.references.page(after, directoryLimits.referencesAPage),
  ),
  committed(referenceMethods.migrate, async ({ people }, owners) => {
    for (const { guid, references } of owners) await people.references.migrate(guid, references);
  }),
];
