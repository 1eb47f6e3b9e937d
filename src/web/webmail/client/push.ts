/** Shares one event stream among a browser's tabs. It uses `fetch`: `EventSource` cannot send a bearer token. */
import { ask } from '../../parts/request.ts';
import { limits } from '../limits.ts';
import { type ChangedStates, EventStream } from './event-stream.ts';
import { session } from './jmap.ts';
import { PUSHED_TYPES } from './pushed-states.ts';
import { connection, localUrl } from './transport.ts';

/** Tabs that were loaded from version 0.5.0 exchange other messages, under the name without a number. */
const SHARED_NAME = 'holdfast-push-2';

type OnChange = (changed: ChangedStates, isComplete: boolean) => void;
type Message = { changed: ChangedStates; isComplete: boolean } | { lossMs: number } | { isHidden: true };

/**
 * A browser opens only six connections to a host, so one tab holds the stream and tells the others. A visible tab takes
 * it over from a hidden one, which gets fewer events and may be suspended. Returns the function that stops it.
 */
export function listenInOneTab(onChange: OnChange): () => void {
  const channel = new BroadcastChannel(SHARED_NAME);
  let current: AbortController | undefined;
  let holdsFullStream = false;
  let timer: ReturnType<typeof setTimeout> | undefined;
  const receive = (message: Message): void => {
    if ('changed' in message) onChange(message.changed, message.isComplete);
    else if ('lossMs' in message) connection.giveUpBefore(message.lossMs);
    else if (!document.hidden) request(true);
  };
  const announce = (message: Message): void => {
    channel.postMessage(message);
    receive(message);
  };
  const request = (steal: boolean): void => {
    current?.abort();
    current = new AbortController();
    holdsFullStream = false;
    const { signal } = current;
    const listen = async (): Promise<void> => {
      if (signal.aborted) return;
      holdsFullStream = !document.hidden;
      if (document.hidden) announce({ isHidden: true });
      await listenUntil(signal, announce);
    };
    navigator.locks.request(SHARED_NAME, steal ? { steal } : { signal }, listen).catch((error: DOMException) => {
      // A stolen lock is reported as an abort.
      if (error.name !== 'AbortError') reportError(error);
      else if (!signal.aborted) request(false);
    });
  };
  // Users switch between tabs all the time, and each new stream costs the server a connection.
  const onVisibility = (): void => {
    clearTimeout(timer);
    if (document.hidden) timer = setTimeout(() => holdsFullStream && request(false), limits.hiddenMs);
    else if (!holdsFullStream) request(true);
  };
  channel.onmessage = ({ data }) => receive(data as Message);
  request(!document.hidden);
  document.addEventListener('visibilitychange', onVisibility);
  return () => {
    document.removeEventListener('visibilitychange', onVisibility);
    clearTimeout(timer);
    current?.abort();
    channel.close();
  };
}

function listenUntil(stop: AbortSignal, announce: (message: Message) => void): Promise<void> {
  const mode = document.hidden ? 'hidden' : 'visible';
  const { pingSeconds, silenceMs } = limits.stream[mode];
  const variables = { types: PUSHED_TYPES[mode].join(), closeafter: 'no', ping: String(pingSeconds) };
  const url = localUrl(session().eventSourceUrl, variables);
  const stream = new EventStream({
    connection,
    silenceMs,
    open: (headers, signal) => ask('GET', url, { headers, signal, cache: 'no-store' }),
    onChange: (changed, isComplete) => announce({ changed, isComplete }),
    onLoss: (lossMs) => announce({ lossMs }),
  });
  return new Promise((resolve) => stop.addEventListener('abort', () => resolve(stream.close())));
}
