/**
 * The lowest layer of a PST or OST file (MS-PST 2.2): finds nodes and blocks through the file's indexes, and verifies
 * every checksum. Where an index is damaged, it uses what a search of the file finds.
 */
import { BoundedMap } from '../../base/bounded-map.ts';
import { isProblem } from '../../base/problem.ts';
import { blockData, blockKey, storedBytesOf } from './blocks.ts';
import { damaged, HEADER_BYTES, type Header, type Reference, readHeader } from './layout.ts';
import { pstLimits } from './limits.ts';
import { type NodeEntry, Page, pageTypes } from './pages.ts';
import { type FileBytes, type Salvaged, salvage } from './salvage.ts';

/** A part of an index. Its keys are at least `low` and below `high`. */
interface Branch {
  readonly reference: Reference;
  readonly level: number | undefined;
  readonly low: number;
  readonly high: number;
}

export class Database {
  readonly header: Header;
  /** The first fault that was found in the header, the size or the indexes. */
  damage: string | undefined;
  readonly #file: FileBytes;
  readonly #pages = new BoundedMap<string, Page>(pstLimits.cachedPages);
  #salvaged: Salvaged | undefined;

  /** Problem('SourceDamaged') */
  constructor(file: FileBytes) {
    this.#file = file;
    this.header = readHeader(file.read(0, HEADER_BYTES));
    if (!this.header.hasValidChecksum) this.damage = 'its header has a wrong checksum';
    else if (file.sizeBytes < this.header.fileBytes)
      this.damage = `it has only ${file.sizeBytes} of its ${this.header.fileBytes} bytes`;
  }

  /** All nodes, in the order of their ids. */
  *nodes(): Generator<NodeEntry> {
    const pending = [rootBranch(this.header.nodeIndex)];
    let found: NodeEntry[] | undefined;
    for (let branch = pending.pop(); branch !== undefined; branch = pending.pop()) {
      const page = this.#page(branch, pageTypes.nodes);
      if (page === undefined) {
        // Branches come in ascending order, so each salvaged node is looked at once.
        found ??= [...this.#salvage().nodes.values()].sort((one, other) => other.id - one.id);
        for (let node = found.at(-1); node !== undefined && node.id < branch.high; node = found.at(-1)) {
          found.pop();
          if (node.id >= branch.low) yield node;
        }
      } else if (page.level === 0) yield* page.keys.map((_, index) => page.node(index));
      else pending.push(...page.keys.map((_, index) => childBranch(branch, page, index)).reverse());
    }
  }

  node(id: number): NodeEntry | undefined {
    const leaf = this.#leaf(this.header.nodeIndex, pageTypes.nodes, id);
    if (leaf === undefined) return this.#salvage().nodes.get(id);
    return leaf.keys.includes(id) ? leaf.node(leaf.keys.indexOf(id)) : undefined;
  }

  /** Problem('SourceDamaged') */
  block(id: number): Buffer {
    const key = blockKey(id);
    const leaf = this.#leaf(this.header.blockIndex, pageTypes.blocks, key);
    const index = leaf?.keys.indexOf(key) ?? -1;
    const entry = leaf === undefined ? this.#salvage().blocks.get(key) : index < 0 ? undefined : leaf.block(index);
    if (entry === undefined) throw damaged(`block ${key} is missing`);
    return blockData(this.#read(entry.offset, storedBytesOf(entry.sizeBytes, this.header.layout)), entry, this.header);
  }

  /** The page that has the key if the index has it. Undefined if a page on the way is damaged. */
  #leaf(root: Reference, type: number, key: number): Page | undefined {
    for (let branch = rootBranch(root); ;) {
      const page = this.#page(branch, type);
      const index = page?.keys.findLastIndex((first) => first <= key) ?? -1;
      if (page === undefined || page.level === 0) return page;
      branch = childBranch(branch, page, Math.max(0, index));
    }
  }

  /** Levels fall and the ranges of keys do not overlap, so no walk can loop or visit a page twice. */
  #page({ reference: { id, offset }, level, low, high }: Branch, type: number): Page | undefined {
    const { layout } = this.header;
    try {
      const name = `${type} ${offset}`;
      const page = this.#pages.get(name) ?? new Page(this.#read(offset, layout.pageBytes), offset, type, layout);
      this.#pages.set(name, page);
      const [first, last] = [page.keys[0], page.keys.at(-1)];
      const isInRange = first === undefined || last === undefined ? page.level === 0 : first >= low && last < high;
      if (page.id === id && page.level === (level ?? page.level) && isInRange) return page;
      throw damaged(`the index page at byte ${offset} is in the wrong place`);
    } catch (error) {
      if (!isProblem(error, 'SourceDamaged')) throw error;
      this.damage ??= error.message;
      return undefined;
    }
  }

  #read(offset: number, length: number): Buffer {
    const bytes = offset + length <= this.#file.sizeBytes ? this.#file.read(offset, length) : undefined;
    if (bytes?.length !== length) throw damaged(`the file ends before byte ${offset + length}`);
    return bytes;
  }

  #salvage(): Salvaged {
    this.#salvaged ??= salvage(this.#file, this.header.layout);
    return this.#salvaged;
  }
}

function rootBranch(reference: Reference): Branch {
  return { reference, level: undefined, low: 0, high: Number.POSITIVE_INFINITY };
}

function childBranch(parent: Branch, page: Page, index: number): Branch {
  const low = index === 0 ? parent.low : (page.keys[index] ?? 0);
  return { reference: page.child(index), level: page.level - 1, low, high: page.keys[index + 1] ?? parent.high };
}
