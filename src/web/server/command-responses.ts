/**
 * Streams a command's progress to a client that accepts `text/event-stream`. Other clients get only the JSON result. A
 * move or an import takes hours, and its result is the last event of the same response.
 */
import type { FastifyReply, FastifyRequest } from 'fastify';
import { adminLimits } from '../../admin/limits.ts';
import type { AdminResponse } from '../../admin/registry.ts';

export interface ErrorResponse {
  readonly status: number;
  readonly error: { readonly code: string; readonly message: string; readonly temporary: boolean };
}

export function wantsProgress({ headers }: FastifyRequest): boolean {
  return /\btext\/event-stream\b/i.test(headers.accept ?? '');
}

/** The command continues if the client disconnects. `refused` converts an error into the response. */
export async function sendWithProgress(
  reply: FastifyReply,
  run: (onProgress: (line: string) => void) => Promise<AdminResponse>,
  refused: (error: unknown) => ErrorResponse,
): Promise<void> {
  const raw = openEventStream(reply);
  // A client that loses the connection after the headers knows that the command may still be running.
  raw.flushHeaders();
  const send = (kind: string, data: object): void => {
    if (!raw.destroyed) raw.write(`event: ${kind}\ndata: ${JSON.stringify(data)}\n\n`);
  };
  const sign = setInterval(() => raw.write(': still at it\n\n'), adminLimits.signOfLifeMs);
  raw.once('close', () => clearInterval(sign));
  try {
    send('answer', await run((line) => send('progress', { line })));
  } catch (error) {
    send('refusal', refused(error));
  } finally {
    clearInterval(sign);
    raw.end();
  }
}

/** Takes the response away from Fastify, whose hooks then add no headers. */
export function openEventStream(reply: FastifyReply): FastifyReply['raw'] {
  reply.hijack();
  return reply.raw.writeHead(200, {
    'content-type': 'text/event-stream',
    'cache-control': 'no-store',
    'x-content-type-options': 'nosniff',
  });
}
