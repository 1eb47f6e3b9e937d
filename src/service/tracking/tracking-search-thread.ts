/** One search of the tracking log, off the thread that renews the leases. */
import { parentPort, workerData } from 'node:worker_threads';
import type { TrackingQuery } from '../../admin/mailflow/tracking-methods.ts';
import { searchTracking } from './tracking-search.ts';

const { folder, query } = workerData as { readonly folder: string; readonly query: TrackingQuery };
parentPort?.postMessage(await searchTracking(folder, query));
