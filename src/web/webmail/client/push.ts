/** Listens for changes (RFC 8620, section 7.3). It uses `fetch`, because `EventSource` cannot send a bearer token. */
import { limits } from '../limits.ts';
import { session } from './jmap.ts';
import { stateEventParser } from './state-events.ts';
import { chunksOf, fetchOk, localUrl, type RequestHeaders, sleep, withIdleTimeout, withRetries } from './transport.ts';

/** Runs until `stop` is aborted. After each connect it reports all accounts, because events may have been missed. */
export async function listenForChanges(onChange: (accountId: string) => void, stop: AbortSignal): Promise<void> {
  const url = localUrl(session().eventSourceUrl, { types: '*', closeafter: 'no', ping: String(limits.pingSeconds) });
  const listen = async (signal: AbortSignal, onProgress: () => void): Promise<void> => {
    const connect = (headers: RequestHeaders) => fetchOk(url, { headers, signal, cache: 'no-store' });
    const response = await withRetries(connect, { signal });
    onProgress();
    for (const accountId of Object.keys(session().accounts)) onChange(accountId);
    const [decoder, parse] = [new TextDecoder(), stateEventParser()];
    for await (const chunk of chunksOf(response)) {
      onProgress();
      for (const data of parse(decoder.decode(chunk, { stream: true })))
        for (const accountId of Object.keys((JSON.parse(data) as { changed: object }).changed)) onChange(accountId);
    }
  };
  while (!stop.aborted) {
    const listening = withIdleTimeout({ signal: stop, idleMs: limits.pingSeconds * 1_500 }, listen);
    // However the stream ends, the remedy is to connect again, but not in a tight loop.
    await Promise.allSettled([listening, sleep(limits.longestRetryMs)]);
  }
}
