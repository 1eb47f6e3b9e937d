/**
 * The RPC methods for the archive (service/handlers/archive-handlers.ts). The nodes test a store, because they will
 * write to it: the host that runs the command may have neither the share nor the route.
 */
import * as v from 'valibot';
import { commandHosts } from '../../base/wire/callers.ts';
import { defineMethod } from '../../base/wire/method.ts';
import { count } from '../../base/wire/schemas.ts';
import { LONG_CALL_MS } from '../host-methods.ts';

const text = v.string();
/** The archive's access settings as in the register, with sealed secrets. */
const access = {
  to: text,
  endpoint: v.exactOptional(text),
  region: v.exactOptional(text),
  accessKeyId: v.exactOptional(text),
  sealedSecret: v.exactOptional(text),
  sealedToken: v.exactOptional(text),
  sealedKey: text,
};
const ofHistory = v.object({ ...access, history: text });
/** The call's timeout is long, because each request to a store has its own. */
const order = { callers: commandHosts, timeoutMs: LONG_CALL_MS };

export const archiveMethods = {
  /** Seals the key in `fileText`, the text of a key file. `isSame` says whether it equals the key in `sealedKey`. */
  sealKey: defineMethod('seal-archive-key', {
    ...order,
    request: v.object({ fileText: text, sealedKey: v.nullable(text) }),
    response: v.object({ sealedKey: text, isSame: v.boolean() }),
  }),
  /** Tests the store and writes a new history. The response also says what the store contained before. */
  begin: defineMethod('begin-history', {
    ...order,
    request: v.object({ ...access, family: text }),
    response: v.object({
      /** The archive's address in its normalised spelling. */
      to: text,
      history: text,
      sinceMs: count,
      ownHistories: count,
      otherClusters: v.array(text),
      unreadableHistories: count,
    }),
  }),
  /** Whether this node finds the history there, and can write beside it. */
  reach: defineMethod('reach-history', { ...order, request: ofHistory }),
  /** Discards a history. Only for one that the register has never named. */
  abandon: defineMethod('abandon-history', { ...order, request: ofHistory }),
  /** Sent to the active copy's host. Without `copy`, the host's first copy is meant. */
  drill: defineMethod('drill-archive', {
    ...order,
    request: v.object({ storageGroup: text, copy: v.optional(text) }),
    response: v.object({ atMs: v.number(), seconds: v.number(), lsn: count, failure: v.nullable(text) }),
  }),
};
