/**
 * Overwrites the unused bytes of a database file with zeros, after an erasure. SQLite leaves copies of rows in free
 * pages, between the cells of a page, and at the end of overflow pages. `secure_delete` reaches neither what was
 * deleted earlier nor what rebalancing leaves behind, and VACUUM would block a large database for minutes.
 *
 * No byte that SQLite reads is changed, so readers may continue and a torn write is harmless. A page is written only
 * if its cells and free space add up exactly, and the pointer map confirms its kind. The caller keeps the file stable
 * (platform/disk/database/wipe-database.ts). The format is described at https://www.sqlite.org/fileformat2.html.
 */
import { Problem } from '../../base/problem.ts';
import { GIB } from '../../base/units.ts';
import { localBytes, varintAt } from './page-format.ts';

export interface PageFile {
  read(position: number, length: number): Buffer;
  write(position: number, bytes: Buffer): void;
}

const TREE_PAGE = { indexInterior: 2, tableInterior: 5, indexLeaf: 10, tableLeaf: 13 };
const TREE_PAGE_TYPES = Object.values(TREE_PAGE);
/** An overflow page begins with a page number. Below this one, its first byte cannot be mistaken for a page type. */
const MAX_PAGES = 2 ** 25;
const FREE = { leaf: 1, trunk: 2 };
/** The types that a pointer map gives to each kind of page. */
const MAP_TYPES = { tree: [1, 5], free: [2], overflow: [3, 4] };
const MAP_ENTRY_BYTES = 5;

interface Cell {
  readonly start: number;
  readonly end: number;
  readonly overflowBytes: number;
}

/** Valid until the next checkpoint. Throws Problem('WipeFailed') or a RangeError if the file is damaged. */
export class PageWiper {
  readonly pageBytes: number;
  readonly pageCount: number;
  readonly #file: PageFile;
  readonly #hasPointerMaps: boolean;
  /** By page number: a value of FREE, or 0. */
  readonly #free: Uint8Array;

  constructor(file: PageFile) {
    const header = file.read(0, 100);
    this.#file = file;
    this.pageBytes = header.readUInt16BE(16);
    this.pageCount = header.readUInt32BE(28);
    this.#hasPointerMaps = header.readUInt32BE(52) !== 0;
    const reservedBytes = header.readUInt8(20);
    if (this.pageBytes < 512 || reservedBytes > 0 || this.pageCount >= MAX_PAGES)
      throw new Problem('WipeFailed', 'Cannot wipe the database: its size or page format is not supported.');
    this.#free = new Uint8Array(this.pageCount + 1);
    this.#readFreeList(header.readUInt32BE(32), header.readUInt32BE(36));
  }

  /** An overflow page is wiped with the page that refers to it. Page 1 holds only the schema. */
  wipe(number: number): void {
    if (number < 2 || number > this.pageCount || number === this.#pointerMapOf(number)) return;
    const page = this.#read(number);
    if (this.#free[number] === FREE.leaf) this.#keepStart('free', number, page, 0);
    else if (this.#free[number] === FREE.trunk) this.#keepStart('free', number, page, 8 + 4 * page.readUInt32BE(4));
    else if (TREE_PAGE_TYPES.includes(page.readUInt8(0))) this.#wipeTreePage(number, page);
  }

  #readFreeList(firstTrunk: number, expectedCount: number): void {
    let count = 0;
    const mark = (number: number, kind: number): void => {
      if (this.#free[number] !== 0) throw damaged(number);
      this.#free[number] = kind;
      count += 1;
    };
    for (let trunk = firstTrunk; trunk !== 0;) {
      mark(trunk, FREE.trunk);
      const page = this.#read(trunk);
      for (let index = 0; index < page.readUInt32BE(4); index++) mark(page.readUInt32BE(8 + 4 * index), FREE.leaf);
      trunk = page.readUInt32BE(0);
    }
    if (count !== expectedCount) throw damaged(firstTrunk);
  }

  #pointerMapOf(number: number): number | undefined {
    if (!this.#hasPointerMaps) return undefined;
    const regular = number - ((number - 2) % (Math.floor(this.pageBytes / MAP_ENTRY_BYTES) + 1));
    const lockBytePage = GIB / this.pageBytes + 1;
    return regular === lockBytePage ? regular + 1 : regular;
  }

  #wipeTreePage(number: number, page: Buffer): void {
    const pointersStart = isInterior(page) ? 12 : 8;
    const cells = Array.from({ length: page.readUInt16BE(3) }, (_, index) =>
      cellAt(page, page.readUInt16BE(pointersStart + 2 * index)),
    );
    const wiped = Buffer.alloc(page.length);
    page.copy(wiped, 0, 0, pointersStart + 2 * cells.length);
    const [contentStart, fragmentedBytes] = [page.readUInt16BE(5), page.readUInt8(7)];
    let countedBytes = contentStart + fragmentedBytes;
    for (const { start, end } of cells) countedBytes += page.copy(wiped, start, start, end);
    for (
      let block = page.readUInt16BE(1);
      block !== 0 && countedBytes <= page.length;
      block = page.readUInt16BE(block)
    ) {
      page.copy(wiped, block, block, block + 4);
      countedBytes += Math.max(4, page.readUInt16BE(block + 2));
    }
    if (countedBytes !== page.length) throw damaged(number);
    this.#replace('tree', number, page, wiped);
    for (const { end, overflowBytes } of cells)
      if (overflowBytes > 0) this.#wipeOverflow(page.readUInt32BE(end - 4), overflowBytes);
  }

  #wipeOverflow(first: number, sizeBytes: number): void {
    const capacity = this.pageBytes - 4;
    let [number, restBytes] = [first, sizeBytes];
    for (; restBytes > capacity; restBytes -= capacity) number = this.#read(number).readUInt32BE(0);
    const last = this.#read(number);
    if (last.readUInt32BE(0) !== 0 || this.#free[number] !== 0) throw damaged(number);
    this.#keepStart('overflow', number, last, 4 + restBytes);
  }

  #keepStart(kind: keyof typeof MAP_TYPES, number: number, page: Buffer, keptBytes: number): void {
    this.#replace(kind, number, page, Buffer.from(page).fill(0, keptBytes));
  }

  #replace(kind: keyof typeof MAP_TYPES, number: number, page: Buffer, wiped: Buffer): void {
    if (wiped.equals(page)) return;
    const map = this.#pointerMapOf(number);
    // One flipped bit in a page number would otherwise destroy a page that is in use.
    if (map !== undefined && !MAP_TYPES[kind].includes(this.#read(map)[MAP_ENTRY_BYTES * (number - map - 1)] ?? 0))
      throw damaged(number);
    this.#file.write((number - 1) * this.pageBytes, wiped);
  }

  #read(number: number): Buffer {
    if (number < 2 || number > this.pageCount) throw damaged(number);
    return this.#file.read((number - 1) * this.pageBytes, this.pageBytes);
  }
}

function isInterior(page: Buffer): boolean {
  return page[0] === TREE_PAGE.indexInterior || page[0] === TREE_PAGE.tableInterior;
}

function cellAt(page: Buffer, start: number): Cell {
  const first = varintAt(page, isInterior(page) ? start + 4 : start);
  if (page[0] === TREE_PAGE.tableInterior) return { start, end: first.end, overflowBytes: 0 };
  const isTable = page[0] === TREE_PAGE.tableLeaf;
  const payloadStart = isTable ? varintAt(page, first.end).end : first.end;
  const inCellBytes = localBytes(page.length, first.value, isTable);
  const overflowBytes = first.value - inCellBytes;
  return { start, end: Math.max(start + 4, payloadStart + inCellBytes + (overflowBytes > 0 ? 4 : 0)), overflowBytes };
}

function damaged(number: number): Problem {
  return new Problem(
    'WipeFailed',
    `Cannot wipe the database: page ${number} is damaged. Reseed this copy with Update-StorageGroupCopy.`,
  );
}
