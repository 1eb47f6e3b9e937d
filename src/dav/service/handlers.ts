/** All handlers of the calendar service. This file and the libraries behind it are loaded for the first request. */

import { freeBusyHandlers } from '../scheduling/busy-time.ts';
import { addressListHandlers } from './address-list-handlers.ts';
import { collectionHandlers } from './collection-handlers.ts';
import type { Handlers } from './context.ts';
import { importHandlers } from './import-handlers.ts';
import { readHandlers } from './read-handlers.ts';
import { writeHandlers } from './write-handlers.ts';

export const handlers = {
  ...collectionHandlers,
  ...readHandlers,
  ...writeHandlers,
  ...freeBusyHandlers,
  ...importHandlers,
  ...addressListHandlers,
} as unknown as Handlers;
