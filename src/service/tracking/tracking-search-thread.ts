/** One search of the tracking log, off the thread that renews the leases. */
import { parentPort, workerData } from 'node:worker_threads';
import type { TrackingQuery } from '../../admin/mailflow/tracking-methods.ts';
import { type SearchedLog, searchTracking } from './tracking-search.ts';

const { logs, query } = workerData as { readonly logs: readonly SearchedLog[]; readonly query: TrackingQuery };
parentPort?.postMessage(await searchTracking(logs, query));
