/** The RPC methods of Start-ClusterNode -ForceQuorum. service/register/forced-quorum.ts has the handlers. */
import * as v from 'valibot';
import { commandHosts } from '../../base/wire/callers.ts';
import { defineMethod } from '../../base/wire/method.ts';
import { count, unchecked } from '../../base/wire/schemas.ts';
import type { SurvivingCopy } from '../../cluster/quorum/forced-register.ts';

const order = { callers: commandHosts };

export const logNamesSchema = v.array(v.object({ storageGroup: v.string(), id: v.string() }));

export type LogNames = v.InferOutput<typeof logNamesSchema>;

export const forcedQuorumMethods = {
  /** A host without a majority opens its copies for this, which may take a minute. */
  survey: defineMethod('survey-survivor', {
    ...order,
    timeoutMs: 75_000,
    response: v.object({
      hasMajority: v.boolean(),
      /** From the newest set of votes that the host knows. */
      incarnation: count,
      /** The newest register that it knows, or null. */
      document: unchecked<unknown>(),
      copies: unchecked<readonly SurvivingCopy[]>(),
    }),
  }),
  /** The witness logs of a keeper, according to the last register that it has read. */
  witnessLogs: defineMethod('name-witness-logs', {
    ...order,
    timeoutMs: 15_000,
    response: logNamesSchema,
  }),
  /** Makes the host's vote the only one, with this register. */
  force: defineMethod('force-quorum', { ...order, timeoutMs: 15_000, request: unchecked<unknown>() }),
  /** The host adopts the set that this node's vote names. */
  adoptVotes: defineMethod('adopt-votes', { ...order, timeoutMs: 15_000, request: v.object({ node: v.string() }) }),
};
