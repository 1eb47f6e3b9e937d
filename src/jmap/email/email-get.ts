/** Email/get (RFC 8621 4.2). */
import { openEmails } from '../../mailbox/account/emails.ts';
import { getArguments, standardGet } from '../core/get.ts';
import { coreLimits } from '../core/limits.ts';
import { defineJmapMethod, MAIL } from '../core/method.ts';
import {
  ContentRequest,
  contentArguments,
  DEFAULT_CONTENT_PROPERTIES,
  isEmailProperty,
  METADATA_PROPERTIES,
} from './content-request.ts';
import { EmailReader, ignoreExpunged } from './email-reader.ts';

const DEFAULT_PROPERTIES = [...METADATA_PROPERTIES, ...DEFAULT_CONTENT_PROPERTIES];

export const emailGet = defineJmapMethod('Email/get', {
  capability: MAIL,
  arguments: { ...getArguments, ...contentArguments },
  run: async (args, context) => {
    const request = new ContentRequest(args.properties ?? DEFAULT_PROPERTIES, args);
    const emails = await openEmails(context.account, context.mailbox.id);
    const state = emails.state('Email');
    const allIds = args.ids ?? (await emails.ids('emailId', coreLimits.maxObjectsInGet + 1));
    const reader = new EmailReader(context);
    return await standardGet(args, context, {
      state,
      properties: DEFAULT_PROPERTIES,
      isProperty: isEmailProperty,
      allIds: () => allIds,
      read: async (id, properties) => {
        // A change since the call began must be in the change log before the client sees it, or its reversal is missed.
        await emails.refresh();
        const email = emails.email(id);
        return email && (await reader.read(email, properties, request).catch(ignoreExpunged));
      },
    });
  },
});
