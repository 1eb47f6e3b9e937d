/** The record about objects that leave a collection (removed-names.ts). The rules of facts.ts apply. */
import * as b from '../../base/binary.ts';
import { neededLevel } from '../../base/format-levels.ts';
import { id } from '../database/fact-fields.ts';

export const collectionKinds = {
  /** The objects get consecutive positions from `position` on. The rows before `keptFrom` are removed. */
  ObjectNamesKept: {
    kind: 236,
    level: neededLevel.calendars,
    fields: {
      folderId: id,
      position: b.varint,
      keptFrom: b.varint,
      objects: b.list(b.struct({ uid: b.varint, name: b.string })),
    },
  },
};
