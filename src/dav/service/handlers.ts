/** All handlers of the calendar service. This file and the libraries behind it are loaded for the first request. */
import { collectionHandlers } from './collection-handlers.ts';
import type { Handlers } from './context.ts';
import { readHandlers } from './read-handlers.ts';
import { writeHandlers } from './write-handlers.ts';

export const handlers: Handlers = { ...collectionHandlers, ...readHandlers, ...writeHandlers };
