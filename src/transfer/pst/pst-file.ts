/** The objects of a PST or OST file: its store, folders and items (MS-PST 2.4). It keeps no item in memory. */
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { isProblem, Problem } from '../../base/problem.ts';
import type { OutlookAttachment, OutlookItem } from '../../mail/outlook/item.ts';
import { Properties, propertyTypes } from '../../mail/outlook/properties.ts';
import { type FindProperty, readProperties, readTable } from './contexts.ts';
import { Database } from './database.ts';
import { damaged } from './layout.ts';
import { pstLimits } from './limits.ts';
import { Node } from './node.ts';
import { readPropertyNames } from './property-names.ts';
import type { FileBytes } from './salvage.ts';

/** The lowest five bits of a node id. */
export const nodeTypes = {
  folder: 0x02,
  item: 0x04,
  attachment: 0x05,
  folderTable: 0x0d,
  itemTable: 0x0e,
} as const;
export const nodeIds = {
  store: 0x21,
  propertyNames: 0x61,
  rootFolder: 0x122,
  attachments: 0x671,
  recipients: 0x692,
} as const;

/** In a table of folders, items or attachments: the node that the row describes. */
export const ROW_ID = 0x67f2;
const ATTACHMENT_DATA = 0x3701;
const ATTACHMENT_METHOD = 0x3705;
const ATTACHED_ITEM = 5;

type CodePage = () => number | undefined;

/** Every method can throw Problem('SourceDamaged' | 'TooLarge'). */
export class PstFile {
  readonly database: Database;
  /** The code page for the 8-bit strings of folders, and of items that do not state their own. */
  codePage: CodePage = () => undefined;
  /** Why categories and most fields of events, contacts and tasks cannot be read. */
  readonly namesDamage: string | undefined;
  readonly #namedIds: ReadonlyMap<string, number> = new Map();

  constructor(file: FileBytes) {
    this.database = new Database(file);
    try {
      this.#namedIds = readPropertyNames(readProperties(this.#node(nodeIds.propertyNames)));
    } catch (error) {
      if (!isProblem(error)) throw error;
      this.namesDamage = error.message;
    }
  }

  /** The properties of the store or a folder. */
  properties(nodeId: number): Properties {
    return this.#properties(readProperties(this.#node(nodeId)), () => this.codePage());
  }

  item(nodeId: number): OutlookItem {
    return this.#item(this.#node(nodeId), () => this.codePage());
  }

  /** The rows that list a folder's subfolders or items. They repeat a few properties of each. */
  *rows(folderId: number, table: typeof nodeTypes.folderTable | typeof nodeTypes.itemTable): Generator<Properties> {
    for (const row of readTable(this.#node(folderId - nodeTypes.folder + table)))
      yield this.#properties(row, () => this.codePage());
  }

  #node(id: number): Node {
    const entry = this.database.node(id);
    if (entry === undefined) throw damaged('the index of the file lacks it');
    return new Node(this.database, entry);
  }

  #properties(find: FindProperty, codePage: CodePage): Properties {
    return new Properties((key) => {
      const id = typeof key === 'number' ? key : this.#namedIds.get(key);
      return id === undefined ? undefined : find(id);
    }, codePage);
  }

  #item(node: Node, inherited: CodePage): OutlookItem {
    const properties = this.#properties(readProperties(node), inherited);
    const codePage = (): number | undefined => properties.codePage();
    const rows = (tableId: number): Properties[] => {
      const table = node.subnode(tableId);
      const all = table === undefined ? [] : [...readTable(table).take(pstLimits.tableRows + 1)];
      if (all.length > pstLimits.tableRows)
        throw new Problem('TooLarge', `it has more than ${pstLimits.tableRows} recipients or attachments`);
      return all.map((row) => this.#properties(row, codePage));
    };
    return {
      properties,
      recipients: () => rows(nodeIds.recipients),
      attachments: () => rows(nodeIds.attachments).map((row) => this.#attachment(node, row, codePage)),
    };
  }

  /** An attachment is read on first use, so that a damaged one does not hide the others. */
  #attachment(item: Node, row: Properties, codePage: CodePage): OutlookAttachment {
    let opened: { readonly node: Node; readonly find: FindProperty } | undefined;
    const open = () => {
      const node = opened?.node ?? part(item, (row.number(ROW_ID) ?? 0) >>> 0);
      opened ??= { node, find: readProperties(node) };
      return opened;
    };
    const properties = this.#properties((id) => open().find(id), codePage);
    const isItem = (): boolean => properties.number(ATTACHMENT_METHOD) === ATTACHED_ITEM;
    // The value of an object is the id of its subnode.
    const data = (): Buffer | Node | undefined => {
      const { type, values: [value] = [] } = properties.raw(ATTACHMENT_DATA) ?? {};
      if (type !== propertyTypes.object || value === undefined) return value;
      return value.length < 4 ? undefined : part(open().node, value.readUInt32LE(0));
    };
    return {
      properties,
      content: () => {
        const found = isItem() ? undefined : data();
        return found instanceof Node ? found.bytes() : found;
      },
      item: () => {
        const found = isItem() ? data() : undefined;
        return found instanceof Node ? this.#item(found, codePage) : undefined;
      },
    };
  }
}

function part(node: Node, id: number): Node {
  const subnode = node.subnode(id);
  if (subnode === undefined) throw damaged(`its part ${id} is missing`);
  return subnode;
}

/** Opens a file for reading, until it is disposed of. */
export function openFile(path: string): FileBytes & Disposable {
  const descriptor = openSync(path, 'r');
  return {
    sizeBytes: fstatSync(descriptor).size,
    read: (offset, length) => {
      const bytes = Buffer.allocUnsafe(length);
      return bytes.subarray(0, readSync(descriptor, bytes, 0, length, offset));
    },
    [Symbol.dispose]: () => closeSync(descriptor),
  };
}
