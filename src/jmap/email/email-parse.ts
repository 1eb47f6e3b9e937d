/** Email/parse (RFC 8621 4.9). It also reads the message inside an opaque S/MIME signature. */

import * as v from 'valibot';
import { parseMessageInTurns } from '../../mail/message/mime.ts';
import { signedContent } from '../../mail/message/signed-data.ts';
import { shownMessage } from '../content/shown-message.ts';
import { checkObjectCount, getArguments } from '../core/get.ts';
import { id, type JsonObject, objectOrNull } from '../core/json.ts';
import { defineJmapMethod, MAIL } from '../core/method.ts';
import { printAhead } from '../core/printed-json.ts';
import { startsWithHeader } from '../mime/message-chunks.ts';
import {
  ContentRequest,
  contentArguments,
  DEFAULT_CONTENT_PROPERTIES,
  JUNK_REASON,
  METADATA_PROPERTIES,
} from './content-request.ts';
import { EmailContent } from './email-content.ts';

export const emailParse = defineJmapMethod('Email/parse', {
  capability: MAIL,
  arguments: { blobIds: v.array(id), properties: getArguments.properties, ...contentArguments },
  run: async (args, context) => {
    checkObjectCount(args.blobIds.length, 'maxObjectsInGet');
    const properties = args.properties ?? DEFAULT_CONTENT_PROPERTIES;
    const request = new ContentRequest(properties, args);
    const { step } = context.account.slice;
    const parsed = new Map<string, JsonObject>();
    const [notFound, notParsable]: [string[], string[]] = [[], []];
    for (const blobId of new Set(args.blobIds)) {
      await step();
      const blob = await context.openBlob(blobId);
      const bytes = blob && ((await signedContent(blob, step)) ?? blob);
      if (bytes === undefined || !(await startsWithHeader(bytes))) {
        (bytes === undefined ? notFound : notParsable).push(blobId);
        continue;
      }
      const message = await shownMessage(context, blobId, bytes, await parseMessageInTurns(bytes, step));
      const content = new EmailContent(message, request, step);
      const metadata: JsonObject = { blobId, size: bytes.sizeBytes };
      const email: Record<string, unknown> = {};
      for (const name of new Set(properties))
        email[name] =
          METADATA_PROPERTIES.includes(name) || name === JUNK_REASON
            ? (metadata[name] ?? null)
            : await content.property(name);
      parsed.set(blobId, email);
    }
    const emails = objectOrNull(parsed);
    if (emails !== null) await context.account.slice.through(printAhead(emails));
    return {
      parsed: emails,
      notParsable: notParsable.length === 0 ? null : notParsable,
      notFound: notFound.length === 0 ? null : notFound,
    };
  },
});
