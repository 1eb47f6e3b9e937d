/**
 * The requests of a joining machine, which has no certificate yet and uses a guest channel
 * (platform/network/tls-network.ts). All but the first carry the token's secret. Each can be repeated, on any host.
 *
 *   welcome   identifies the cluster, before any secret is sent
 *   plan      where the others will find the machine, and the ports that it needs. Changes nothing
 *   certify   it listens there: the token is claimed, and the files of its folder follow
 *   add       its service runs: it becomes a node
 */
import { z } from 'zod';
import { MINUTE_MS } from '../../base/units.ts';
import { HEARTBEAT_KEY_BYTES } from '../../cluster/heartbeat/heartbeat-codec.ts';
import { JOIN_SECRET_BYTES } from '../../cluster/join/join-token.ts';
import { etcdSchema, hostNameSchema } from '../../platform/config/config.ts';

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

const address = z.string().min(1).max(253);
const proof = z.string().max(2_000);

export const joinRequestSchema = z.strictObject({
  /** In hex. */
  secret: z.string().length(2 * JOIN_SECRET_BYTES),
  /** PKCS #10, of the key for hosts and of that for clients. */
  proofs: z.strictObject({ host: proof, clients: proof }),
  /** As given by hand. */
  name: hostNameSchema.optional(),
  /** What the machine is called otherwise. */
  machineName: z.string().max(253),
  address: address.optional(),
  networks: z.record(z.string().max(64), address),
  cards: z.array(address).max(64),
  wallMs: z.number(),
  /** What it answers where it listens, so that another machine there is not taken for it. */
  greeting: z.string().max(64),
});

export type JoinRequest = z.infer<typeof joinRequestSchema>;

export const welcomeSchema = z.object({ cluster: z.string(), host: z.string(), authority: z.string() });

const kind = z.enum(['witness', 'with-copies']).optional();

export const planSchema = z.object({
  name: z.string(),
  address: z.string(),
  addresses: z.record(z.string(), z.string()),
  clusterPort: z.number(),
  /** An earlier version says none of these. */
  kind,
  ports: z.array(z.number()).readonly().optional(),
  movesAddress: z.boolean().optional(),
  /** The register is there, so the machine must reach it. */
  etcd: etcdSchema.optional(),
});

export type JoinPlan = z.infer<typeof planSchema>;

export const certifiedSchema = z.object({
  /** PEM. */
  certificates: z.object({ host: z.string(), clients: z.string() }),
  authority: z.string(),
  /** holdfast.yaml as JSON. The joining machine validates it before writing it. */
  configuration: z.unknown(),
  heartbeatKey: z.string().length(2 * HEARTBEAT_KEY_BYTES),
  /** The file votes.json. */
  votes: z.string(),
  /** The digest of the HTTP interface's token. Absent if the responding host has none. */
  tokenSha256: z.string().optional(),
  /** For a node that is to stand in for the first machine in everything. All PEM. */
  administration: z.object({ certificate: z.string(), key: z.string(), authorityKey: z.string() }).optional(),
});

export type CertifiedHost = z.infer<typeof certifiedSchema>;

export const addedSchema = z.object({ storageGroups: z.array(z.string()), kind });
