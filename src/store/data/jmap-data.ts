/** A mailbox's JMAP uploads and call results (data-kind.ts, temporary/temporary-data.ts). */
import * as v from 'valibot';
import { count, matching } from '../../base/wire/schemas.ts';
import { TEMPORARY } from '../limits.ts';
import type { Mailbox } from '../mail-types.ts';
import { BY_MAILBOX, type DataKind, ONLY_MOVED, part } from './data-kind.ts';

const hex = matching(/^[0-9a-f]{32}$/);

/** The mailbox is offline while its uploads are sent, so a move carries only the newest that fit a limit. */
export const uploads: DataKind = {
  name: 'uploads',
  tables: { upload: BY_MAILBOX, upload_chunk: BY_MAILBOX },
  move: {
    mailbox: part({
      isSentLast: true,
      fields: {
        uploads: v.optional(
          v.array(v.strictObject({ uploadId: hex, userGuid: hex, untilMs: count, base64: v.string() })),
        ),
      },
      read: ({ queries: { temporary } }, { id }: Mailbox) => {
        let freeBytes = TEMPORARY.movedUploadBytes;
        const fitting = temporary.uploadsOf(id).flatMap((upload) => {
          const { uploadId, userGuid, untilMs, sizeBytes } = upload;
          if (sizeBytes > freeBytes) return [];
          freeBytes -= sizeBytes;
          return { uploadId, userGuid, untilMs, base64: temporary.read(upload, 0, sizeBytes).toString('base64') };
        });
        return fitting.length === 0 ? {} : { uploads: fitting };
      },
      plan: (_state, { id: mailboxId }, moved) =>
        (moved.uploads ?? []).map(({ base64, ...upload }) => {
          return { type: 'UploadExtended', mailboxId, ...upload, offset: 0, bytes: Buffer.from(base64, 'base64') };
        }),
    }),
  },
  ...ONLY_MOVED,
};

export const callResults: DataKind = {
  name: 'results of JMAP calls',
  tables: { call_result: BY_MAILBOX },
  move: {
    mailbox: part({
      isSentLast: true,
      fields: {
        callResults: v.optional(
          v.array(v.strictObject({ key: hex, position: count, untilMs: count, json: v.string() })),
        ),
      },
      read: ({ queries }, { id }: Mailbox) => {
        const results = queries.temporary.resultsOf(id);
        return results.length === 0 ? {} : { callResults: results };
      },
      plan: (_state, { id: mailboxId }, { callResults: added }) =>
        added === undefined ? [] : [{ type: 'CallResultsChanged', mailboxId, keptFrom: 0, added }],
    }),
  },
  ...ONLY_MOVED,
};
