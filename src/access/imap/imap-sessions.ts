/** Opens IMAP sessions in a copy's process (sessions/copy-sessions.ts), and holds what they share. */

import * as v from 'valibot';
import { present } from '../../base/assert.ts';
import { BufferPool } from '../../base/buffer-pool.ts';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { messageOf } from '../../base/problem.ts';
import type { OpenTempFile } from '../../base/temp-file.ts';
import { KIB } from '../../base/units.ts';
import type { Channel } from '../../base/wire/network.ts';
import { count, text } from '../../base/wire/schemas.ts';
import type { Account } from '../../mailbox/account/account.ts';
import type { MailStore } from '../../store/mail-store.ts';
import { notifyLimits, searchLimits, sessionLimits } from '../limits.ts';
import { resumedState, type SessionLink, type SessionProtocol } from '../sessions/session-protocol.ts';
import { StructureCache } from './fetch/structure-cache.ts';
import { imapProtocol } from './imap-greeting.ts';
import { DIGEST_CHARACTERS } from './notify/outline.ts';
import { RecentRegistry } from './recent.ts';
import { commandSchema, enabledFields } from './remote/protocol.ts';
import { serveRemoteRequests } from './remote-requests.ts';
import { ImapSession, type ImapSessionOptions } from './session.ts';
import { UploadSpace } from './upload-space.ts';

const tag = v.pipe(v.string(), v.minLength(1), v.maxLength(1_024));

const resumeStateSchema = v.strictObject({
  ...enabledFields,
  idleTag: v.nullable(tag),
  folder: v.nullable(
    v.strictObject({
      id: count,
      uidValidity: count,
      readOnly: v.boolean(),
      modseq: count,
      lastUid: count,
      count,
      uidTotal: count,
      saved: v.exactOptional(text(searchLimits.reportedResultBytes)),
    }),
  ),
  notify: v.exactOptional(
    v.strictObject({
      said: v.strictObject({
        text: text(notifyLimits.commandBytes),
        hasUtf8Names: v.boolean(),
      }),
      lsn: count,
      digest: text(DIGEST_CHARACTERS),
    }),
  ),
  commands: v.strictObject({ position: count, lsn: count }),
  pending: v.exactOptional(commandSchema),
});

/** Fits the output that is buffered before a flush, plus one message or piece of a message. */
const RESPONSE_BLOCK_BYTES = sessionLimits.outputBytes + sessionLimits.bodyPieceBytes + 16 * KIB;
const MAX_FREE_RESPONSE_BLOCKS = 8;

export interface ImapSessionsOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  /** Opens the files that hold large uploads. */
  readonly openFile: OpenTempFile;
}

export class ImapSessions implements SessionProtocol {
  readonly front = imapProtocol;
  readonly #options: Omit<ImapSessionsOptions, 'openFile'>;
  readonly #uploads: UploadSpace;
  readonly #responseMemory = new BufferPool(RESPONSE_BLOCK_BYTES, MAX_FREE_RESPONSE_BLOCKS);
  #serving: Pick<ImapSessionOptions, 'recent' | 'structures'> | undefined;

  constructor({ openFile, ...options }: ImapSessionsOptions) {
    this.#options = options;
    this.#uploads = new UploadSpace(options.clock, openFile);
  }

  serve(store: MailStore | undefined): void {
    this.#serving = store && {
      recent: new RecentRegistry({ ...this.#options, store }),
      structures: new StructureCache(),
    };
    store?.recentMarks.begin().catch((error: unknown) => {
      // The next active copy tries again. Messages that arrive until then are not \Recent.
      this.#options.logger.warn(
        { reason: messageOf(error) },
        'imap: the starting point for recent messages was not saved',
      );
    });
  }

  serveRequests(channel: Channel, account: Account, onClose: () => void): void {
    const serving = present(this.#serving, 'Requests are served on a store');
    serveRemoteRequests(channel, { ...this.#options, ...serving, account, uploads: this.#uploads }, onClose);
  }

  open(link: SessionLink): ReturnType<SessionProtocol['open']> {
    const resume = resumedState(resumeStateSchema, link);
    const session = new ImapSession({
      ...this.#options,
      ...present(this.#serving, 'Sessions are opened on a store'),
      ...link,
      frontCompresses: link.hello['compresses'] === true,
      uploads: this.#uploads,
      responseMemory: this.#responseMemory,
    });
    return { session, begun: resume === undefined ? session.start(link.tag) : session.resume(resume, link) };
  }
}
