/** The live state of the cluster, and the events derived from its changes. */
import { useEffect, useState } from 'preact/hooks';
import type { ClusterOverview } from '../../admin/monitoring/cluster-overview.ts';
import { Refusal } from '../parts/request.ts';
import { type ClusterEvent, eventsBetween, MAX_CLUSTER_EVENTS } from './cluster-events.ts';
import { errorMessageOf, type Server } from './server.ts';

const RETRY_MS = 2_000;

interface Seen {
  readonly picture: ClusterOverview | undefined;
  readonly happenings: readonly ClusterEvent[];
}

/** Reconnects while `isWatched`: an administrator is logged in and the tab is visible. */
export function useOverviews(server: Server, isWatched: boolean): Seen & { readonly fault: string } {
  const [seen, setSeen] = useState<Seen>({ picture: undefined, happenings: [] });
  const [fault, setFault] = useState('');
  useEffect(() => {
    if (!isWatched) return undefined;
    const onPicture = (picture: ClusterOverview): void => {
      setFault('');
      setSeen((before) => ({ picture, happenings: grown(before, picture) }));
    };
    const watch = new Watch(server, onPicture, setFault);
    return () => watch.stop();
  }, [server, isWatched]);
  return { ...seen, fault };
}

function grown({ picture: before, happenings }: Seen, after: ClusterOverview): readonly ClusterEvent[] {
  const news = before === undefined ? [] : eventsBetween(before, after);
  return [...news.toReversed(), ...happenings].slice(0, MAX_CLUSTER_EVENTS);
}

class Watch {
  readonly #ending = new AbortController();

  constructor(server: Server, onPicture: (picture: ClusterOverview) => void, onFault: (fault: string) => void) {
    void this.#run(server, onPicture, onFault);
  }

  stop(): void {
    this.#ending.abort();
  }

  async #run(server: Server, onPicture: (picture: ClusterOverview) => void, onFault: (fault: string) => void) {
    const { signal } = this.#ending;
    while (!signal.aborted) {
      try {
        await server.watch(onPicture, signal);
      } catch (error) {
        if (signal.aborted) return;
        onFault(errorMessageOf(error));
        if (error instanceof Refusal && error.status === 401) return;
      }
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
    }
  }
}
