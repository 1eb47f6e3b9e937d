/**
 * The two threading algorithms of RFC 5256 3, on columns of the same messages. Neither recurses or sorts siblings: each
 * finds every message's parent, and the messages are then attached in date order. Nodes are numbers: first the message
 * rows, then the dummies that represent missing common parents.
 */
import { type Steps, stepThrough } from '../../base/async/turns.ts';
import { Forest, NONE } from './forest.ts';
import { firstRank, type KeyColumn } from './key-column.ts';

export interface Threads {
  /** Nodes from here on are dummies. */
  readonly messages: number;
  /** The first thread; the others are its siblings. NONE stands for no node, here and below. */
  readonly first: number;
  readonly parents: Int32Array;
  readonly firstChildren: Int32Array;
  readonly nextSiblings: Int32Array;
}

/** Messages per step. Each has up to MAX_THREAD_REFERENCES links. */
const LINKED_A_STEP = 128;

/** The ORDEREDSUBJECT algorithm. `byDate`: the rows in the order of their sent dates. */
export function* threadsBySubject(subjects: KeyColumn, byDate: Uint32Array): Steps<Threads> {
  const parents = nodes(byDate.length);
  const firstBySubject = nodes(subjects.texts.length + 1);
  yield* each(byDate, (row) => {
    const subject = firstRank(subjects, row) + 1;
    const first = firstBySubject[subject] ?? NONE;
    if (first === NONE) firstBySubject[subject] = row;
    else parents[row] = first;
  });
  return yield* arranged(parents, byDate);
}

/** The REFERENCES algorithm. */
export function* threadsByReferences(ids: KeyColumn, subjects: KeyColumn, byDate: Uint32Array): Steps<Threads> {
  const family = yield* pruned(yield* linked(ids), byDate);
  yield* joinBySubject(family, subjects, byDate);
  return yield* arranged(family.parents, byDate);
}

/**
 * Here a node is the rank of a message id. After those, each message has a spare node in case it has no id of its own.
 */
interface Links {
  readonly parents: Int32Array;
  readonly nodeOfRow: Int32Array;
  readonly rowOfNode: Int32Array;
}

/** Step 1 */
function* linked({ uids, numbers, starts, ranks, texts }: KeyColumn): Steps<Links> {
  const forest = new Forest(texts.length + uids.length);
  const [nodeOfRow, rowOfNode] = [nodes(uids.length), nodes(texts.length + uids.length)];
  const link = (row: number): void => {
    const start = starts[row] ?? 0;
    const end = (starts[row + 1] ?? 0) - (numbers[row] ?? 0);
    const hasFreeId = numbers[row] === 1 && rowOfNode[ranks[end] ?? 0] === NONE;
    const node = hasFreeId ? (ranks[end] ?? 0) : texts.length + row;
    nodeOfRow[row] = node;
    rowOfNode[node] = row;
    for (let at = start + 1; at < end; at++) forest.link(ranks[at] ?? 0, ranks[at - 1] ?? 0);
    forest.cut(node);
    if (end > start) forest.link(node, ranks[end - 1] ?? 0);
  };
  const linkSome = (from: number, to: number): void => {
    for (let row = from; row < to; row++) link(row);
  };
  yield* stepThrough(uids.length, linkSome, LINKED_A_STEP);
  return { parents: forest.parents, nodeOfRow, rowOfNode };
}

interface Family {
  /** With room for a dummy for each message. */
  readonly parents: Int32Array;
  /** Includes the dummies. */
  count: number;
}

/**
 * Step 3: a message's parent is its nearest ancestor that is a message. Several without one share a dummy for their
 * root.
 */
function* pruned(links: Links, byDate: Uint32Array): Steps<Family> {
  const family = { parents: nodes(2 * byDate.length), count: byDate.length };
  const { parents } = family;
  const firstBelow = nodes(links.parents.length);
  yield* each(byDate, (row) => {
    const above = nextAbove(links, links.nodeOfRow[row] ?? NONE);
    if (above === NONE) return;
    parents[row] = links.rowOfNode[above] ?? NONE;
    if (parents[row] !== NONE) return;
    const first = firstBelow[above] ?? NONE;
    if (first === NONE) firstBelow[above] = row;
    else {
      if (parents[first] === NONE) parents[first] = family.count++;
      parents[row] = parents[first] ?? NONE;
    }
  });
  return family;
}

/** The nearest ancestor that is a message, or else the root. The path is compressed, so that it is walked only once. */
function nextAbove({ parents, rowOfNode }: Links, node: number): number {
  let found = parents[node] ?? NONE;
  if (found === NONE) return NONE;
  while (rowOfNode[found] === NONE && parents[found] !== NONE) found = parents[found] ?? NONE;
  for (let at = node; at !== found;) {
    const next = parents[at] ?? NONE;
    parents[at] = found;
    at = next;
  }
  return found;
}

/** Steps 4 and 5 */
function* joinBySubject(family: Family, subjects: KeyColumn, byDate: Uint32Array): Steps<void> {
  const { parents } = family;
  const isDummy = (node: number): boolean => node >= byDate.length;
  const isReply = (node: number): boolean => subjects.numbers[node] === 1;
  const { roots, subjectOf } = yield* rootsWithSubject(parents, subjects, byDate);
  const table = nodes(subjects.texts.length);
  yield* each(roots, (root) => {
    const subject = subjectOf[root] ?? 0;
    const other = table[subject] ?? NONE;
    if (other === NONE || (!isDummy(other) && (isDummy(root) || (isReply(other) && !isReply(root)))))
      table[subject] = root;
  });
  yield* each(roots, (root) => {
    const subject = subjectOf[root] ?? 0;
    const other = table[subject] ?? NONE;
    if (other === root) return;
    if (isDummy(other) || (isReply(root) && !isReply(other))) parents[root] = other;
    else parents[root] = parents[other] = table[subject] = family.count++;
  });
  // A dummy that was attached to another dummy passes its children to that one.
  yield* each(byDate, (row) => {
    const parent = parents[row] ?? NONE;
    if (isDummy(parent) && parents[parent] !== NONE) parents[row] = parents[parent] ?? NONE;
  });
}

/** By date. A dummy has the date and the subject of its first child. */
function* rootsWithSubject(
  parents: Int32Array,
  subjects: KeyColumn,
  byDate: Uint32Array,
): Steps<{ readonly roots: Uint32Array; readonly subjectOf: Int32Array }> {
  const roots = new Uint32Array(byDate.length);
  const subjectOf = nodes(parents.length);
  const isSeen = new Uint8Array(parents.length);
  let count = 0;
  yield* each(byDate, (row) => {
    const parent = parents[row] ?? NONE;
    const root = parent === NONE ? row : parent;
    if ((parent !== NONE && parent < byDate.length) || isSeen[root] === 1) return;
    isSeen[root] = 1;
    subjectOf[root] = firstRank(subjects, row);
    if (subjectOf[root] !== -1) roots[count++] = root;
  });
  return { roots: roots.subarray(0, count), subjectOf };
}

/** Step 6. Only roots can be dummies, and each is sorted by its first child. */
function* arranged(parents: Int32Array, byDate: Uint32Array): Steps<Threads> {
  const top = parents.length;
  const [firstChildren, lastChildren, nextSiblings] = [nodes(top + 1), nodes(top + 1), nodes(top)];
  const append = (node: number, parent: number): void => {
    const last = lastChildren[parent] ?? NONE;
    if (last === NONE) firstChildren[parent] = node;
    else nextSiblings[last] = node;
    lastChildren[parent] = node;
  };
  yield* each(byDate, (row) => {
    const parent = parents[row] ?? NONE;
    if (parent >= byDate.length && firstChildren[parent] === NONE) append(parent, top);
    append(row, parent === NONE ? top : parent);
  });
  return { messages: byDate.length, first: firstChildren[top] ?? NONE, parents, firstChildren, nextSiblings };
}

function nodes(count: number): Int32Array {
  return new Int32Array(count).fill(NONE);
}

function each(all: Uint32Array, visit: (node: number) => void): Steps<void> {
  return stepThrough(all.length, (from, to) => {
    for (let at = from; at < to; at++) visit(all[at] ?? 0);
  });
}
