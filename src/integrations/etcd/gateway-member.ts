/** Sends requests to one etcd member and opens watches on it. Every failure is a MemberFailure. */
import http from 'node:http';
import type { Cancel } from '../../base/clock.ts';
import type { CredentialFiles } from './credential-files.ts';
import type { GatewayCall, WatchUpdate } from './gateway-messages.ts';
import { etcdLimits } from './limits.ts';
import { MemberConnections } from './member-connections.ts';
import {
  failureOfConnection,
  failureOfError,
  failureOfReply,
  MemberFailure,
  noResponse,
  notEtcd,
  replyTooLarge,
} from './member-failure.ts';

const LINE_FEED = 0x0a;

export interface WatchListener {
  onNews(news: WatchUpdate): void;
  onFailure(failure: MemberFailure): void;
}

export class GatewayMember {
  readonly endpoint: string;
  readonly #url: URL;
  readonly #connections: MemberConnections;
  readonly #watches = new Set<(failure: MemberFailure) => void>();

  constructor(endpoint: string, files: CredentialFiles) {
    this.endpoint = endpoint;
    this.#url = new URL(endpoint);
    this.#connections = new MemberConnections(this.#url, files);
  }

  /** `token`: empty without a login. */
  async ask<T>(call: GatewayCall<T>, token: string, timeoutMs: number): Promise<T> {
    const { promise, resolve, reject } = Promise.withResolvers<Buffer>();
    const request = this.#send(call, token, reject, (reply) => collect(reply, resolve, reject));
    // Timers fire before sockets are read: after a pause of our own, the reply may be there already.
    const timer = setTimeout(() => setImmediate(() => reject(noResponse(request.socket !== null))), timeoutMs);
    try {
      return readReply(call, await promise);
    } catch (error) {
      request.destroy();
      throw error;
    } finally {
      clearTimeout(timer);
    }
  }

  /** The listener is not called again after a failure or cancellation. */
  watch(call: GatewayCall<WatchUpdate>, token: string, listener: WatchListener): Cancel {
    const cancel = (): void => {
      this.#watches.delete(fail);
      clearTimeout(timer);
      request.destroy();
    };
    const fail = (failure: MemberFailure): void => {
      if (!this.#watches.has(fail)) return;
      cancel();
      listener.onFailure(failure);
    };
    const onLine = (line: Buffer): void => {
      if (!this.#watches.has(fail)) return;
      clearTimeout(timer);
      const news = newsOf(call, line);
      if (news instanceof MemberFailure) fail(news);
      else listener.onNews(news);
    };
    const request = this.#send(call, token, fail, (reply) => splitLines(reply, onLine, fail));
    const timer = setTimeout(() => fail(noResponse(true)), etcdLimits.watchOpenTimeoutMs);
    this.#watches.add(fail);
    return cancel;
  }

  dropIdleConnections(): void {
    this.#connections.dropIdle();
  }

  endWatches(failure: MemberFailure): void {
    for (const fail of this.#watches) fail(failure);
  }

  close(): void {
    this.#connections.destroy();
  }

  /** `onReply` gets only a reply with status 200. */
  #send(
    { path, body }: GatewayCall<unknown>,
    token: string,
    fail: (failure: MemberFailure) => void,
    onReply: (reply: http.IncomingMessage) => void,
  ): http.ClientRequest {
    const headers = {
      Host: this.#url.host,
      'Content-Type': 'application/json',
      'Content-Length': Buffer.byteLength(body ?? ''),
      // A member without a leader then refuses at once and ends its watches, instead of waiting for one.
      'Grpc-Metadata-Hasleader': 'true',
      ...(token !== '' && { Authorization: token }),
    };
    const onError = (error: Error): void => fail(error instanceof MemberFailure ? error : failureOfConnection(error));
    const method = body === undefined ? 'GET' : 'POST';
    const request = http.request({ agent: this.#connections, method, path, headers }, (reply) => {
      reply.on('error', onError);
      const status = reply.statusCode ?? 0;
      if (status === 200) onReply(reply);
      else collect(reply, (bytes) => fail(failureOfReply(status, bytes.toString())), fail);
    });
    return request.on('error', onError).end(body);
  }
}

function collect(
  reply: http.IncomingMessage,
  done: (bytes: Buffer) => void,
  fail: (failure: MemberFailure) => void,
): void {
  const chunks: Buffer[] = [];
  let sizeBytes = 0;
  reply.on('data', (chunk: Buffer) => {
    sizeBytes += chunk.length;
    if (sizeBytes > etcdLimits.maxReplyBytes) fail(replyTooLarge());
    else chunks.push(chunk);
  });
  reply.on('end', () => done(Buffer.concat(chunks)));
}

function splitLines(
  reply: http.IncomingMessage,
  onLine: (line: Buffer) => void,
  fail: (failure: MemberFailure) => void,
): void {
  let begun: Buffer[] = [];
  let begunBytes = 0;
  reply.on('data', (chunk: Buffer) => {
    let start = 0;
    for (let end = chunk.indexOf(LINE_FEED); end >= 0; end = chunk.indexOf(LINE_FEED, start)) {
      onLine(Buffer.concat([...begun, chunk.subarray(start, end)]));
      [begun, begunBytes, start] = [[], 0, end + 1];
    }
    begun.push(chunk.subarray(start));
    begunBytes += chunk.length - start;
    if (begunBytes > etcdLimits.maxReplyBytes) fail(replyTooLarge());
  });
  reply.on('end', () => {
    // etcd 3.4 puts no line break after the error that ends a stream.
    if (begunBytes > 0) onLine(Buffer.concat(begun));
    fail(failureOfConnection(new Error('the watch has ended')));
  });
}

function readReply<T>(call: GatewayCall<T>, bytes: Buffer): T {
  try {
    return call.read(call.body === undefined ? bytes.toString() : JSON.parse(bytes.toString()));
  } catch {
    throw notEtcd();
  }
}

function newsOf(call: GatewayCall<WatchUpdate>, line: Buffer): WatchUpdate | MemberFailure {
  try {
    const news = readReply(call, line);
    return news.end === undefined ? news : failureOfError(news.end);
  } catch {
    return notEtcd();
  }
}
