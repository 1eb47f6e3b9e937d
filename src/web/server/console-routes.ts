/**
 * The console: a page for browsers, served by every host with the HTTP interface, so that it is there while any one
 * host is dead. It sends the administrator's token as a header, like every other program.
 *
 * Its pictures come as server-sent events, read by `fetch`, because an EventSource can send no header.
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

/** Those that need no token. */
export const consolePaths: readonly string[] = ['/console.js', '/console.css'];

/** Programs that do not ask for a page get text. */
export function wantsPage(accept: string | undefined): boolean {
  return /\btext\/html\b/i.test(accept ?? '');
}

export type LiveSource = Pick<LiveOverviews, 'latest' | 'rest' | 'noticed'>;

export interface ConsoleRoutes {
  readonly files: PageFiles | undefined;
  readonly picture: () => Promise<ClusterOverview>;
  readonly live: LiveSource;
  readonly history: () => History;
  /** Whether whoever asked may still ask: he was removed, or his session has ended. */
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
    // While the service of this host is down, what is remembered is all that there is.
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

/** A picture when it is another one than before, and a sign of life in between. */
async function sendEvents(reply: FastifyReply, live: LiveSource, isStill: () => boolean): Promise<void> {
  const raw = openEventStream(reply);
  // Whoever opens a page has a reason, and is not shown the last look of a quiet one.
  live.noticed();
  let last: OverviewEvent | undefined;
  while (!raw.destroyed && isStill()) {
    const event = await nextEvent(live, last);
    // One who does not read is not written to: what waits in memory is one event at most.
    if (!raw.writableNeedDrain) {
      raw.write(event.text === last?.text ? ': nothing new\n\n' : `event: ${event.kind}\ndata: ${event.data}\n\n`);
      last = event;
    }
    await live.rest(adminLimits.watcherSignMs);
  }
  // Whoever asks again hears why.
  raw.end();
}

interface OverviewEvent {
  readonly kind: 'picture' | 'fault';
  readonly seen?: ClusterOverview;
  readonly data: string;
  /** Without the time, which is always another one. */
  readonly text: string;
}

/** `last`: while nobody has looked again, it is not rewritten to be compared. */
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
