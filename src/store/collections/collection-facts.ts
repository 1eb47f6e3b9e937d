/** The records about the objects of a collection (removed-names.ts, object-rows.ts). The rules of facts.ts apply. */
import * as b from '../../base/binary.ts';
import { id } from '../database/fact-fields.ts';

export const collectionKinds = {
  /** The objects get consecutive positions from `position` on. The rows before `keptFrom` are removed. */
  ObjectNamesKept: {
    kind: 236,
    fields: {
      folderId: id,
      position: b.varint,
      keptFrom: b.varint,
      objects: b.list(b.struct({ uid: b.varint, name: b.string })),
    },
  },
  /** The messages that follow the folder's last indexed one. `entry` is JSON, or empty if the message is no object. */
  ObjectsIndexed: {
    kind: 237,
    fields: { folderId: id, messages: b.list(b.struct({ uid: b.varint, entry: b.string })) },
  },
};
