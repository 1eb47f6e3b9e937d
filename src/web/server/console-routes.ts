/**
 * The routes of the console. Every host with the HTTP interface serves it, so it survives the loss of any one host. The
 * page sends its token in a header like any other client, and reads the server-sent events with `fetch`, because an
 * EventSource cannot set headers.
 */
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { adminLimits } from '../../admin/limits.ts';
import type { ClusterOverview } from '../../admin/monitoring/cluster-overview.ts';
import { type History, mergeFailovers, type Period, periods } from '../../admin/monitoring/history.ts';
import type { LiveOverviews } from '../../admin/monitoring/live-overviews.ts';
import { isProblem, messageOf, Problem, temporaryProblem } from '../../base/problem.ts';
import { openEventStream } from './command-responses.ts';
import { addPageFiles, type Page, type PageFiles } from './pages.ts';

export const consolePage: Page = {
  name: 'console',
  title: 'Holdfast',
  withoutScript: 'This page needs JavaScript. The commands work without it: bin/holdfast Test-ReplicationHealth',
};

/** These paths need no token. */
export const consolePaths: readonly string[] = ['/console.js', '/console.css'];

/** Clients that do not accept HTML get plain text. */
export function wantsPage(accept: string | undefined): boolean {
  return /\btext\/html\b/i.test(accept ?? '');
}

/** The console marks the queries of one page load with a random id. A malformed one is ignored. */
export function pageLoadOf({ headers }: FastifyRequest): { readonly pageLoad?: string } {
  const pageLoad = headers['holdfast-page-load'];
  return typeof pageLoad === 'string' && /^[\w.-]{1,64}$/.test(pageLoad) ? { pageLoad } : {};
}

export type LiveSource = Pick<LiveOverviews, 'latest' | 'rest' | 'noticed'>;

export interface ConsoleRoutes {
  readonly files: PageFiles | undefined;
  readonly picture: () => Promise<ClusterOverview>;
  readonly live: LiveSource;
  readonly history: () => History;
  /** False once the caller has been removed or its session has ended. */
  readonly isStill: (request: FastifyRequest) => boolean;
}

export function addConsoleRoutes(
  app: FastifyInstance,
  { files, picture, live, history, isStill }: ConsoleRoutes,
): void {
  if (files !== undefined) addPageFiles(app, consolePage, files);
  let watchers = 0;
  app.get('/api/v1/picture', async () => picture());
  app.get('/api/v1/history/:period', async (request) => {
    const { period } = request.params as { period: string };
    if (Object.hasOwn(periods, period)) return history()[period as Period];
    const known = Object.keys(periods).join(', ');
    throw new Problem('NotFound', `Cannot show the history of this period. Use one of: ${known}.`);
  });
  app.get('/api/v1/takeovers', async () => {
    // While the service of this host is down, only the recorded history is available.
    const current = await picture().then(
      ({ takeOvers }) => takeOvers,
      () => [],
    );
    return mergeFailovers(history().takeOvers, current);
  });
  app.get('/api/v1/events', async (request, reply) => {
    if (watchers >= adminLimits.watchers) {
      const state = `${adminLimits.watchers} clients are already connected. Close a page, or use another host`;
      throw temporaryProblem('Busy', `Cannot show the cluster live: ${state}.`);
    }
    watchers += 1;
    reply.raw.once('close', () => {
      watchers -= 1;
    });
    await sendEvents(reply, live, () => isStill(request));
  });
}

/** Sends each overview that differs from the previous one, and keep-alive comments in between. */
async function sendEvents(reply: FastifyReply, live: LiveSource, isStill: () => boolean): Promise<void> {
  const raw = openEventStream(reply);
  // Request a poll, so that a newly opened page does not get a stale overview.
  live.noticed();
  let last: OverviewEvent | undefined;
  while (!raw.destroyed && isStill()) {
    const event = await nextEvent(live, last);
    // Skip a client that is not reading, so that at most one event is buffered.
    if (!raw.writableNeedDrain) {
      raw.write(event.text === last?.text ? ': nothing new\n\n' : `event: ${event.kind}\ndata: ${event.data}\n\n`);
      last = event;
    }
    await live.rest(adminLimits.watcherSignMs);
  }
  // A client that has lost its access gets the reason when it reconnects.
  raw.end();
}

interface OverviewEvent {
  readonly kind: 'picture' | 'fault';
  readonly seen?: ClusterOverview;
  readonly data: string;
  /** The data without its timestamp, which always differs, for comparison. */
  readonly text: string;
}

/** Returns `last` if there was no poll since, which saves serialising the overview again. */
async function nextEvent(live: LiveSource, last: OverviewEvent | undefined): Promise<OverviewEvent> {
  try {
    const seen = await live.latest();
    if (last !== undefined && last.seen === seen) return last;
    return { kind: 'picture', seen, data: JSON.stringify(seen), text: JSON.stringify({ ...seen, atMs: 0 }) };
  } catch (error) {
    const message = isProblem(error) ? messageOf(error) : 'Cannot read the cluster status. See the log of this host.';
    const data = JSON.stringify({ message });
    return { kind: 'fault', data, text: data };
  }
}
