/**
 * The requests of a joining machine, which has no certificate yet and uses a guest channel
 * (platform/network/tls-network.ts). All but the first carry the token's secret. Each can be repeated, on any host.
 *
 *   welcome   identifies the cluster, before any secret is sent
 *   plan      where the others will find the machine, and the ports that it needs. Changes nothing
 *   certify   it listens there: the token is claimed, and the files of its folder follow
 *   add       its service runs: it becomes a node
 */

import * as v from 'valibot';
import { MINUTE_MS } from '../../base/units.ts';
import { HEARTBEAT_KEY_BYTES } from '../../cluster/heartbeat/heartbeat-codec.ts';
import { JOIN_SECRET_BYTES } from '../../cluster/join/join-token.ts';
import { etcdSchema, hostNameSchema } from '../../platform/config/config.ts';
import { keyRingSchema } from '../../platform/config/secrets-key.ts';
import { byName } from '../../platform/config/written-values.ts';

export const joinLimits = {
  /** Machines that join, or say so, at once. */
  guests: 8,
  /** Until a guest has shown a token that counts. */
  strangerMs: 15_000,
  /** After that: the votes may have to wait for a host that starts. */
  guestMs: 5 * MINUTE_MS,
  /** As much as clocks may differ that nobody minds. */
  clockDifferenceMs: 5 * MINUTE_MS,
  connectMs: 5_000,
  answerMs: 20_000,
  reachMs: 3_000,
  /** The attempts of one step while the votes fail, and the pause between them. */
  tries: 5,
  pauseMs: 1_000,
} as const;

/** One line of UTF-8 for the person who waits. */
export const JOIN_PROGRESS_NOTICE = 'join-progress';

const address = v.pipe(v.string(), v.minLength(1), v.maxCodePoints(253));
const proof = v.pipe(v.string(), v.maxCodePoints(2_000));

export const joinRequestSchema = v.strictObject({
  /** In hex. */
  secret: v.pipe(v.string(), v.length(2 * JOIN_SECRET_BYTES)),
  /** PKCS #10, of the key for hosts and of that for clients. */
  proofs: v.strictObject({ host: proof, clients: proof }),
  /** As given by hand. */
  name: v.optional(hostNameSchema),
  /** What the machine is called otherwise. */
  machineName: v.pipe(v.string(), v.maxCodePoints(253)),
  address: v.optional(address),
  networks: byName(address, v.pipe(v.string(), v.maxCodePoints(64))),
  cards: v.pipe(v.array(address), v.maxLength(64)),
  wallMs: v.number(),
  /** What it answers where it listens, so that another machine there is not taken for it. */
  greeting: v.pipe(v.string(), v.maxCodePoints(64)),
});

export type JoinRequest = v.InferOutput<typeof joinRequestSchema>;

export const welcomeSchema = v.object({ cluster: v.string(), host: v.string(), authority: v.string() });

const kind = v.optional(v.picklist(['witness', 'with-copies']));

export const planSchema = v.object({
  name: v.string(),
  address: v.string(),
  addresses: byName(v.string()),
  clusterPort: v.number(),
  /** An earlier version says none of these. */
  kind,
  ports: v.optional(v.pipe(v.array(v.number()), v.readonly())),
  movesAddress: v.optional(v.boolean()),
  /** The register is there, so the machine must reach it. */
  etcd: v.optional(etcdSchema),
  /** Absent: the default. */
  takeoverMs: v.optional(v.number()),
});

export type JoinPlan = v.InferOutput<typeof planSchema>;

export const certifiedSchema = v.object({
  /** PEM. */
  certificates: v.object({ host: v.string(), clients: v.string() }),
  authority: v.string(),
  /** holdfast.yaml as JSON. The joining machine validates it before writing it. */
  configuration: v.unknown(),
  heartbeatKey: v.pipe(v.string(), v.length(2 * HEARTBEAT_KEY_BYTES)),
  /** Absent for a pure witness, and in a cluster that has none yet. */
  secretsKeys: v.optional(keyRingSchema),
  /** The file votes.json. */
  votes: v.string(),
  /** The digest of the HTTP interface's token. Absent if the responding host has none. */
  tokenSha256: v.optional(v.string()),
  /** For a node that is to stand in for the first machine in everything. All PEM. */
  administration: v.optional(v.object({ certificate: v.string(), key: v.string(), authorityKey: v.string() })),
});

export type CertifiedHost = v.InferOutput<typeof certifiedSchema>;

export const addedSchema = v.object({ storageGroups: v.array(v.string()), kind });
