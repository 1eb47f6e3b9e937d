/**
 * The requests of a joining machine, which has no certificate yet and uses a guest channel
 * (platform/network/channels/tls-network.ts). All but the first carry the token's secret. Each can be repeated, on any
 * host.
 *
 *   welcome   identifies the cluster, before any secret is sent
 *   plan      returns the addresses and ports that the machine will have. Changes nothing
 *   certify   once the machine listens there: claims the token, and returns the files of its folder
 *   add       once its service runs: makes the machine a node
 */

import * as v from 'valibot';
import { MINUTE_MS } from '../../base/units.ts';
import { HEARTBEAT_KEY_BYTES } from '../../cluster/heartbeat/heartbeat-codec.ts';
import { JOIN_SECRET_BYTES } from '../../cluster/join/join-token.ts';
import { etcdSchema, hostNameSchema } from '../../platform/config/config.ts';
import { keyRingSchema } from '../../platform/config/secrets-key.ts';
import { byName } from '../../platform/config/written-values.ts';

export const joinLimits = {
  /** The maximum number of simultaneous connections from machines that claim to be joining. */
  guests: 8,
  /** The time within which a guest must present a valid token. */
  strangerMs: 15_000,
  /** The time limit after a valid token. It is long because the votes may have to wait for a starting host. */
  guestMs: 5 * MINUTE_MS,
  /** The largest tolerated difference between the clocks. */
  clockDifferenceMs: 5 * MINUTE_MS,
  connectMs: 5_000,
  answerMs: 20_000,
  reachMs: 3_000,
  /** The attempts of one step while the votes fail, and the pause between them. */
  tries: 5,
  pauseMs: 1_000,
} as const;

/** Carries one progress line in UTF-8, for the administrator who runs the join. */
export const JOIN_PROGRESS_NOTICE = 'join-progress';

const address = v.pipe(v.string(), v.minLength(1), v.maxCodePoints(253));
const proof = v.pipe(v.string(), v.maxCodePoints(2_000));

export const joinRequestSchema = v.strictObject({
  /** In hex. */
  secret: v.pipe(v.string(), v.length(2 * JOIN_SECRET_BYTES)),
  /** PKCS #10 requests for the machine's two keys: one for connections between hosts, and one for clients. */
  proofs: v.strictObject({ host: proof, clients: proof }),
  /** The name from --name. */
  name: v.optional(hostNameSchema),
  /** The machine's own host name, which is the fallback for `name`. */
  machineName: v.pipe(v.string(), v.maxCodePoints(253)),
  address: v.optional(address),
  networks: byName(address, v.pipe(v.string(), v.maxCodePoints(64))),
  cards: v.pipe(v.array(address), v.maxLength(64)),
  wallMs: v.number(),
  /** The text that the machine sends on its port, so that another machine at that address is not mistaken for it. */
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
  kind,
  ports: v.optional(v.pipe(v.array(v.number()), v.readonly())),
  movesAddress: v.optional(v.boolean()),
  /** Set if the register is in etcd, which the machine must then be able to reach. */
  etcd: v.optional(etcdSchema),
  /** If absent, the default applies. */
  takeoverMs: v.optional(v.number()),
  usesPort443: v.optional(v.boolean()),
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
  /** The administrative credentials in PEM, for a node that must be able to replace the first machine completely. */
  administration: v.optional(v.object({ certificate: v.string(), key: v.string(), authorityKey: v.string() })),
});

export type CertifiedHost = v.InferOutput<typeof certifiedSchema>;

export const addedSchema = v.object({ storageGroups: v.array(v.string()), kind, replaces: v.optional(v.string()) });

export type AddedHost = v.InferOutput<typeof addedSchema>;
