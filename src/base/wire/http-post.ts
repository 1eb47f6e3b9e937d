/** The port through which hubs and copies POST a message to a service next to the cluster, such as the spam filter. */
import type { Pieces } from '../pieces.ts';

export interface PostRequest {
  /** Scheme, host and port. */
  readonly url: string;
  readonly path: string;
  /** Values are sent as UTF-8, with control characters replaced by spaces. */
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Pieces;
  /** For the whole request and response. */
  readonly timeoutMs: number;
  readonly maxResponseBytes: number;
}

export interface PostResponse {
  readonly status: number;
  readonly text: string;
}

/** Follows no redirects. Rejects with a readable reason if no complete response arrives within the limits. */
export type HttpPost = (request: PostRequest) => Promise<PostResponse>;
