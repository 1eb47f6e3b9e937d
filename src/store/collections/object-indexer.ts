/**
 * Stores the index entries of messages that no change of a collection has indexed (collection-index.ts): those from
 * before the table existed, and those that a move, an undelete or a repair has brought. No reader waits for it.
 * Each step is one record, so copies stay equal and an interruption does no harm.
 */
import type { BackgroundJob } from '../../base/async/background-runner.ts';
import { isProblem } from '../../base/problem.ts';
import { collectionOf, PENDING_FOLDER } from '../../mail/collection-names.ts';
import { MAX_UID } from '../../mail/limits.ts';
import type { ChangePort } from '../change-port.ts';
import type { Fact } from '../facts.ts';
import type { PlanContext } from '../plan-context.ts';
import { collectionLimits as limits } from './limits.ts';
import { type ReadBody, readEntry } from './object-entry.ts';
import { indexedMessage } from './object-rows.ts';

export class ObjectIndexer implements BackgroundJob {
  readonly name = 'collection index';
  readonly #port: ChangePort;
  readonly #body: ReadBody;
  readonly #onStored: (folderId: number) => void;
  /** Folders that may have messages without a row. They come before the scan, because they are in use. */
  readonly #due = new Set<number>();
  /** The folders that existed at the mount are scanned once. */
  #scan: { nextId: number; readonly endId: number; found: number[] } | undefined;

  /** `onStored` is called when a folder's index has become complete. */
  constructor(port: ChangePort, body: ReadBody, onStored: (folderId: number) => void) {
    this.#port = port;
    this.#body = body;
    this.#onStored = onStored;
  }

  /** Must be called for every change. */
  note(facts: readonly Fact[]): void {
    for (const fact of facts) {
      if (fact.type === 'MessagesAppended' || fact.type === 'MessagesMerged') this.request(fact.folderId);
      else if ('targetFolderId' in fact) this.request(fact.targetFolderId);
    }
  }

  request(folderId: number): void {
    // Until the scan begins, it covers all folders.
    if (this.#scan !== undefined) this.#due.add(folderId);
  }

  dueMs(): number {
    const scan = this.#scan;
    return scan === undefined || this.#due.size > 0 || scan.found.length > 0 || scan.nextId < scan.endId ? 0 : Infinity;
  }

  /** Takes one step. Throws the journal's Problems. */
  run(): Promise<void> {
    return this.#port.change((state) => this.#step(state));
  }

  #step(state: PlanContext): void {
    this.#scan ??= { nextId: 1, endId: state.tally.nextFolderId, found: [] };
    const scan = this.#scan;
    if (this.#due.size === 0 && scan.found.length === 0) {
      scan.found = state.queries.objects.foldersBehind(scan.nextId, scan.nextId + limits.foldersPerStep);
      scan.nextId += limits.foldersPerStep;
    }
    if (this.#due.size === 0) for (const folderId of scan.found.splice(0, 1)) this.#due.add(folderId);
    for (const folderId of this.#due.values().take(limits.foldersPerStep)) {
      const messages = this.#nextMessages(state, folderId);
      if (messages.length > 0) this.#port.record([{ type: 'ObjectsIndexed', folderId, messages }]);
      this.#due.delete(folderId);
      // A large folder goes to the back, so that it delays no small one.
      if (messages.length === limits.headersPerStep) this.#due.add(folderId);
      else this.#onStored(folderId);
      if (messages.length > 0) return;
    }
  }

  /** It stops at a damaged body. The next reader of the collection requests the folder again. */
  #nextMessages({ queries }: PlanContext, folderId: number): ReturnType<typeof indexedMessage>[] {
    const name = queries.folderById(folderId)?.name ?? '';
    if (name === PENDING_FOLDER || collectionOf(name) === undefined) return [];
    const messages = [];
    try {
      for (const row of queries.messages(folderId, queries.objects.endUid(folderId), MAX_UID, limits.headersPerStep))
        messages.push(indexedMessage(row.uid, readEntry(this.#body, row)));
    } catch (error) {
      if (!isProblem(error, 'BodyDamaged')) throw error;
    }
    return messages;
  }
}
