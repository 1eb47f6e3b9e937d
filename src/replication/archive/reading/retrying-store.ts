/** A store for a restore: one request that fails must not cost the hours before it. Senders retry in their own way. */
import { type Clock, sleep } from '../../../base/clock.ts';
import { isProblem } from '../../../base/problem.ts';
import { archiveLimits } from '../limits.ts';
import type { ObjectStore, StoredObject } from '../object-store.ts';

export function retryingStore(store: ObjectStore, clock: Clock): ObjectStore {
  const pauseOrThrow = async (error: unknown, failures: number): Promise<void> => {
    if (!isProblem(error, 'archive-unreachable') || failures >= archiveLimits.fetchAttempts) throw error;
    await sleep(clock, archiveLimits.fetchRetryMs * 2 ** (failures - 1));
  };
  const retried = async <T>(call: () => Promise<T>): Promise<T> => {
    for (let failures = 1; ; failures++) {
      try {
        return await call();
      } catch (error) {
        await pauseOrThrow(error, failures);
      }
    }
  };
  async function* list(folder: string, after?: string): AsyncGenerator<StoredObject> {
    for (let [failures, last] = [1, after]; ; failures++) {
      try {
        for await (const object of store.list(folder, last)) {
          [failures, last] = [1, object.name];
          yield object;
        }
        return;
      } catch (error) {
        await pauseOrThrow(error, failures);
      }
    }
  }
  return {
    location: store.location,
    put: (name, bytes) => retried(() => store.put(name, bytes)),
    get: (name) => retried(() => store.get(name)),
    list,
    folders: (folder) => retried(() => store.folders(folder)),
    remove: (name) => retried(() => store.remove(name)),
  };
}
