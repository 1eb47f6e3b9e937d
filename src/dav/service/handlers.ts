/** All handlers of the calendar service. This file and the libraries behind it are loaded for the first request. */

import { freeBusyHandlers } from '../scheduling/busy-time.ts';
import { invitationHandlers } from '../scheduling/invitation-handlers.ts';
import { addressListHandlers } from './address-list-handlers.ts';
import { collectionHandlers } from './collection-handlers.ts';
import type { Handlers } from './context.ts';
import { importHandlers } from './import-handlers.ts';
import { readHandlers } from './read-handlers.ts';
import { writeHandlers } from './write-handlers.ts';

export const handlers: Handlers = {
  ...invitationHandlers,
  ...collectionHandlers,
  ...readHandlers,
  ...writeHandlers,
  ...freeBusyHandlers,
  ...importHandlers,
  ...addressListHandlers,
};
