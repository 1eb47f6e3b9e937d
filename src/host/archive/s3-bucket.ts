/**
 * Signed requests to one bucket, and their failures as problems. Only the signer of aws4fetch is used. Redirects are
 * not followed: mail goes to no host but the one that was named.
 */
import { AwsV4Signer } from 'aws4fetch';
import type { Clock } from '../../base/clock.ts';
import { messageOf, Problem } from '../../base/problem.ts';
import type { StoreProblemCode } from '../../replication/archive/object-store.ts';
import { MAX_QUOTED_CHARACTERS, MAX_XML_BYTES, SUSPECT_SKEW_MS } from './limits.ts';
import { exchange, type HttpReply, type HttpRequest } from './s3-exchange.ts';
import { judge, refusalOf } from './s3-refusal.ts';

export interface BucketAccess {
  /** Of the bucket, without `/` at the end. */
  readonly url: string;
  readonly region: string;
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
}

export interface S3Request {
  /** Completes "Cannot …". */
  readonly action: string;
  readonly method: HttpRequest['method'];
  /** Without one, the request is about the bucket. */
  readonly key?: string;
  /** Empty values are left out, but for the name of a subresource, which has `true`. */
  readonly query?: Readonly<Record<string, string | true>>;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Uint8Array;
  readonly maxReplyBytes?: number;
}

export class S3Bucket {
  readonly #access: BucketAccess;
  readonly #clock: Clock;
  /** The signer's, one for each day. */
  readonly #signingKeys = new Map<string, ArrayBuffer>();
  /** How far the server's clock is ahead. */
  #skewMs = 0;

  constructor(access: BucketAccess, clock: Clock) {
    this.#access = access;
    this.#clock = clock;
  }

  /** Any reply is returned. A request that was refused for its time is sent once more, with the server's. */
  async send(request: S3Request): Promise<HttpReply> {
    const usedSkewMs = this.#skewMs;
    const reply = await this.#sendSigned(request);
    if (reply.status !== 400 && reply.status !== 403) return reply;
    const skewMs = Date.parse(reply.headers.date ?? '') - this.#clock.wallMs();
    const isSkewed =
      Math.abs(skewMs - usedSkewMs) > SUSPECT_SKEW_MS || refusalOf(reply).code === 'RequestTimeTooSkewed';
    if (Number.isNaN(skewMs) || !isSkewed) return reply;
    this.#skewMs = skewMs;
    return await this.#sendSigned(request);
  }

  /** For a reply that is not the one wanted. */
  refused(action: string, reply: HttpReply): Problem {
    const refusal = refusalOf(reply);
    const { code, advice } = judge(refusal, this.#access.region);
    const answer = this.#quoted(`${refusal.status} ${refusal.code}`);
    const reason = refusal.message === '' ? '' : ` (${this.#quoted(refusal.message)})`;
    return this.problem(code, action, `answers ${answer}${reason}. ${advice}`);
  }

  /** `state` follows the server's name. */
  problem(code: StoreProblemCode, action: string, state: string): Problem {
    const message = `Cannot ${action}: ${new URL(this.#access.url).host} ${state}`;
    return new Problem(code, message, { temporary: code !== 'archive-refused' });
  }

  async #sendSigned(request: S3Request): Promise<HttpReply> {
    const { action, method, body, maxReplyBytes = MAX_XML_BYTES } = request;
    const { url, headers } = await new AwsV4Signer({
      ...this.#access,
      url: urlOf(this.#access.url, request),
      service: 's3',
      method,
      headers: { ...request.headers },
      cache: this.#signingKeys,
      datetime: new Date(this.#clock.wallMs() + this.#skewMs).toISOString().replace(/[:-]|\.\d+/g, ''),
    }).sign();
    try {
      return await exchange({ method, url, headers: Object.fromEntries(headers), body, maxReplyBytes }, this.#clock);
    } catch (error) {
      const reason = this.#quoted(messageOf(error));
      throw this.problem('archive-unreachable', action, `gives no usable reply (${reason}). ${adviceFor(reason)}`);
    }
  }

  /** Some servers repeat the credentials in their messages. */
  #quoted(text: string): string {
    const { accessKeyId, secretAccessKey } = this.#access;
    const hidden = text.replaceAll(secretAccessKey, '…').replaceAll(accessKeyId, '…');
    const line = hidden.slice(0, MAX_QUOTED_CHARACTERS).replace(/[\s\p{Cc}]+/gu, ' ');
    return line.trim().replace(/\.$/, '');
  }
}

function adviceFor(reason: string): string {
  if (/wrong version number|packet length too long/.test(reason)) return 'If it has no TLS, name it with http://.';
  if (/certificate/.test(reason))
    return "Check its certificate, and that this machine trusts the certificate's authority.";
  return 'Check the endpoint, the network and the server.';
}

function urlOf(bucketUrl: string, { key, query = {} }: S3Request): string {
  const path = key === undefined ? '' : `/${key.split('/').map(encoded).join('/')}`;
  const pairs = Object.entries(query).filter(([, value]) => value !== '');
  const search = pairs.map(([name, value]) => `${name}=${value === true ? '' : encoded(value)}`).join('&');
  return `${bucketUrl}${path}${search === '' ? '' : `?${search}`}`;
}

/** As the signature has it (RFC 3986), since some servers check it against the bytes that were sent. */
function encoded(text: string): string {
  return encodeURIComponent(text).replace(/[!'()*]/g, (mark) => `%${mark.charCodeAt(0).toString(16).toUpperCase()}`);
}
