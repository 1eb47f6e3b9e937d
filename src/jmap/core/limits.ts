/** The bounds of JMAP. */
import { MIB } from '../../base/units.ts';

/** Announced in the session resource under these names (RFC 8620 2). Sizes are in bytes. */
export const coreLimits = {
  maxSizeUpload: 50_000_000,
  maxConcurrentUpload: 4,
  maxSizeRequest: 10_000_000,
  maxConcurrentRequests: 8,
  maxCallsInRequest: 32,
  maxObjectsInGet: 500,
  maxObjectsInSet: 500,
} as const;

export const jmapLimits = {
  /** Ids in the response to one /query or /changes, so that a /get can always take them by reference. */
  pageIds: coreLimits.maxObjectsInGet,
  /** The JSON of all responses to one request. */
  responseBytes: 32 * MIB,
} as const;
