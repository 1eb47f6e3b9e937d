/** Uploads and downloads (RFC 8620, section 6), also of imported and exported files. */
import { ask, chunksOf, refusalOf, withIdleTimeout } from '../../parts/request.ts';
import { limits } from '../limits.ts';
import type { RequestHeaders } from './connection.ts';
import { session } from './jmap.ts';
import { connection, localUrl } from './transport.ts';

export interface Uploaded {
  readonly blobId: string;
  readonly type: string;
  readonly size: number;
}

interface UploadOptions {
  readonly signal?: AbortSignal | undefined;
  /** From 0 to 1. It starts again with a retry. */
  readonly onProgress?: (fraction: number) => void;
  readonly idleMs?: number;
}

const BINARY = 'application/octet-stream';

export function upload(accountId: string, content: Blob, options: UploadOptions = {}): Promise<Uploaded> {
  return postBlob(localUrl(session().uploadUrl, { accountId }), content, options);
}

/** Resolves with the JSON response. The request must be repeatable. */
export function postBlob<T>(url: string, content: Blob, options: UploadOptions): Promise<T> {
  const attempt = (headers: RequestHeaders) =>
    watched(options, (signal, onProgress) => {
      const { promise, resolve, reject } = Promise.withResolvers<T>();
      // `fetch` does not report the progress of an upload.
      const http = new XMLHttpRequest();
      http.open('POST', url);
      http.responseType = 'json';
      for (const [name, value] of Object.entries(headers)) http.setRequestHeader(name, value);
      http.setRequestHeader('content-type', content.type || BINARY);
      http.upload.onprogress = ({ loaded, total }) => {
        onProgress();
        options.onProgress?.(loaded / Math.max(1, total));
      };
      http.onloadend = () => {
        if (http.status === 0) reject(signal.reason ?? new Error('The upload was interrupted.'));
        else if (http.status < 300) resolve(http.response as T);
        else reject(refusalOf(http.status, http.response));
      };
      signal.addEventListener('abort', () => http.abort());
      http.send(content);
      return promise;
    });
  return connection.withRetries(attempt, { ...options, mayBeSlow: true });
}

/** A request that is expected to be silent for long is not given up when the event stream is lost. */
function watched<T>({ signal, idleMs }: UploadOptions, work: Parameters<typeof withIdleTimeout<T>>[1]): Promise<T> {
  return idleMs === undefined ? connection.attempt({ signal }, work) : withIdleTimeout({ signal, idleMs }, work);
}

export function download(accountId: string, blobId: string, options: { signal?: AbortSignal } = {}): Promise<Blob> {
  return getBlob(localUrl(session().downloadUrl, { accountId, blobId, name: 'download', type: BINARY }), options);
}

/** The result is always application/octet-stream, so that an object URL of it cannot run in the page's origin. */
export function getBlob(url: string, options: { signal?: AbortSignal }): Promise<Blob> {
  const attempt = (headers: RequestHeaders) =>
    connection.attempt(options, async (signal, onProgress) => {
      const chunks: BlobPart[] = [];
      for await (const chunk of chunksOf(await ask('GET', url, { headers, signal }), onProgress)) chunks.push(chunk);
      return new Blob(chunks, { type: BINARY });
    });
  return connection.withRetries(attempt, { ...options, mayBeSlow: true });
}

/** Hands a result of `getBlob` to the browser's downloads. */
export function saveBlob(blob: Blob, fileName: string): void {
  const href = URL.createObjectURL(blob);
  Object.assign(document.createElement('a'), { href, download: fileName }).click();
  setTimeout(() => URL.revokeObjectURL(href), limits.saveMs);
}
