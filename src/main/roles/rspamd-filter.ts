/**
 * Asks rspamd what it thinks of a message, by its HTTP protocol. What it would refuse is refused in the session, where
 * its sender hears it; without an answer in time the mail comes in as if there were no filter.
 */
import { z } from 'zod';
import type { Logger } from '../../base/logger.ts';
import { piecesOf, streamOfPieces } from '../../base/pieces.ts';
import { messageOf } from '../../base/problem.ts';
import { printSpamStatus } from '../../mail/spam-status.ts';
import type { ReceivedMessage } from '../../transport/sender-checks.ts';
import type { SpamFilter, SpamVerdict } from '../../transport/spam-filter.ts';

const TIMEOUT_MS = 10_000;
const PIECE_BYTES = 256 * 1024;

const answerSchema = z.object({ action: z.string(), score: z.number(), required_score: z.number() });

/** rspamd's words for what to do; all others mean that nothing is. */
const SPAM_ACTIONS = new Set(['add header', 'rewrite subject', 'quarantine']);

export class RspamdFilter implements SpamFilter {
  readonly #url: () => string;
  readonly #logger: Logger;

  /** `url`: '' while there is no filter. */
  constructor(url: () => string, logger: Logger) {
    this.#url = url;
    this.#logger = logger;
  }

  async judge(message: ReceivedMessage, recipients: readonly string[]): Promise<SpamVerdict> {
    const url = this.#url();
    if (url === '') return { kind: 'unknown' };
    const pieces = piecesOf(message.bytes, message.rest);
    try {
      const answer = await fetch(new URL('/checkv2', url), {
        method: 'POST',
        headers: { ...headersOf(message, recipients), 'Content-Length': String(pieces.sizeBytes) },
        body: streamOfPieces(pieces, PIECE_BYTES),
        duplex: 'half',
        redirect: 'error',
        signal: AbortSignal.timeout(TIMEOUT_MS),
      });
      if (!answer.ok) throw new Error(`it answered ${answer.status}`);
      return verdictOf(answerSchema.parse(await answer.json()));
    } catch (error) {
      this.#logger.warn({ url, reason: messageOf(error) }, 'the spam filter gives no answer: the mail comes in');
      return { kind: 'unknown' };
    }
  }
}

function headersOf({ sender, clientAddress, clientName }: ReceivedMessage, recipients: readonly string[]) {
  const headers = { From: sender, IP: clientAddress, Helo: clientName, Rcpt: recipients.join(',') };
  return Object.fromEntries(Object.entries(headers).map(([name, value]) => [name, onTheWire(value)]));
}

/** HTTP has bytes there: UTF-8 goes as it is. */
function onTheWire(text: string): string {
  return Buffer.from(text.replace(/\p{Cc}/gu, ' ')).toString('latin1');
}

function verdictOf({ action, score, required_score: required }: z.infer<typeof answerSchema>): SpamVerdict {
  if (action === 'reject') return { kind: 'refused' };
  if (action === 'soft reject') return { kind: 'later' };
  return { kind: 'judged', status: printSpamStatus({ isSpam: SPAM_ACTIONS.has(action), score, required }) };
}
