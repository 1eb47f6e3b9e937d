/** One HTTP request to a neighbour of the cluster, with a message as its body. The port is for hubs and copies. */
import type { Pieces } from '../pieces.ts';

export interface PostRequest {
  /** Scheme, host and port. */
  readonly url: string;
  readonly path: string;
  /** Values go as UTF-8, with blanks in place of control characters. */
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Pieces;
  /** For all of it. */
  readonly timeoutMs: number;
  readonly maxAnswerBytes: number;
}

export interface PostResponse {
  readonly status: number;
  readonly text: string;
}

/** Follows no redirection. Rejects, with the reason in words, when no whole answer comes within the bounds. */
export type HttpPost = (request: PostRequest) => Promise<PostResponse>;
