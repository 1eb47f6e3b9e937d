/**
 * Reads the plan of a new cluster: one YAML file with what only the administrator can know. Ports, ids and certificates
 * are derived from it. Its networks have the same form as in holdfast.yaml.
 */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { z } from 'zod';
import { acceptedDomain } from '../../admin/domains/accepted-domains.ts';
import { addressOfMachine, mailAddress } from '../../admin/schemas.ts';
import { lagOf, lagText } from '../../admin/storage/standby-lag.ts';
import { present } from '../../base/assert.ts';
import { messageOf, Problem } from '../../base/problem.ts';
import { parseFloatingAddress } from '../../cluster/addresses/floating-address.ts';
import { MAX_NODES, MAX_STORAGE_GROUPS } from '../../cluster/limits.ts';
import { settingsError } from '../../cluster/register/etcd-settings.ts';
import {
  etcdSchema,
  hostNameSchema,
  locationSchema,
  networkSchema,
  rolesSchema,
} from '../../platform/config/config.ts';
import { fieldError } from '../../platform/config/field-error.ts';
import { writtenBoolean, writtenNumber, writtenWord } from '../../platform/config/written-values.ts';
import { parseYaml, textOf } from '../../platform/config/yaml-text.ts';
import type { ClusterSpecification, HostSpecification } from './cluster-specification.ts';
import { plannedFault } from './plan-addresses.ts';

/** So that every port stays one. */
const HIGHEST_BASE_PORT = 60_000;

/** Every commit waits for all of them. */
const MAX_COPIES = 16;

const lagSchema = z.preprocess((value) => (typeof value === 'number' ? String(value) : value), lagText());

const movingAddress = z
  .string()
  .refine(
    (text) => parseFloatingAddress(text) !== undefined,
    'an address is expected, such as 192.0.2.20 or 192.0.2.20/24',
  );

const planSchema = z.strictObject({
  cluster: hostNameSchema,
  server: hostNameSchema,
  storageGroups: z.array(z.string().min(1).max(64)).min(1).max(MAX_STORAGE_GROUPS).default(['First Storage Group']),
  /** On how many nodes each of them has a copy; absent: on all. */
  copies: writtenNumber(z.int().min(1).max(MAX_COPIES)).exactOptional(),
  mode: writtenWord(z.enum(['sync', 'sync-strict', 'async'])).default('sync'),
  acceptedDomains: z.array(acceptedDomain).min(1),
  /** The server's floating addresses. They move to the node at which clients reach their mail. */
  address: z
    .preprocess((written) => (typeof written === 'string' ? [written] : written), z.array(movingAddress).min(1).max(8))
    .exactOptional(),
  addressCommand: z
    .string()
    .startsWith('/', 'the absolute path of a program, such as /usr/local/bin/move-address')
    .exactOptional(),
  /** The recipient of mail for postmaster. The mailbox may be created later. */
  postmaster: mailAddress.exactOptional(),
  hosts: z
    .array(
      z.strictObject({
        name: hostNameSchema,
        roles: rolesSchema.refine((roles) => roles.length > 0, 'at least one role'),
        address: addressOfMachine('Where the others find it.'),
        location: locationSchema.exactOptional(),
        /** Its copies are standby ones, so late. */
        standby: z
          .strictObject({ replayLag: lagSchema.default('1d'), truncationLag: lagSchema.default('0') })
          .exactOptional(),
        /** A folder on another disk of it, for a second copy of each storage group. */
        secondDisk: z.string().startsWith('/', 'an absolute path, such as /disk2/holdfast').exactOptional(),
      }),
    )
    .min(1)
    .max(MAX_NODES),
  /** Every mailbox host reaches this directory by this path; in place of copies. */
  sharedStorage: z
    .strictObject({
      folder: z.string().startsWith('/', 'an absolute path, such as /mnt/mail'),
      fenceCommand: z.string().min(1).max(1_000).exactOptional(),
    })
    .exactOptional(),
  networks: z.array(networkSchema).min(1).max(8).optional(),
  /**
   * A directory that every host reaches by this path, or a host with the role
   * witness; none with an odd number of nodes. Or etcd, with any number.
   */
  witness: z
    .union(
      [
        z.strictObject({ share: z.string().startsWith('/') }),
        z.strictObject({ host: hostNameSchema }),
        z.strictObject({ etcd: etcdSchema }),
      ],
      {
        error: ({ input }) => witnessFault(input),
      },
    )
    .optional(),
  /** A directory that every host reaches by this path; it alone votes. In place of a witness. */
  quorumDisk: z.string().startsWith('/', 'an absolute path, such as /mnt/quorum').exactOptional(),
  /** Added to every port; 0 = the well-known ones. */
  basePort: writtenNumber(z.int().min(0).max(HIGHEST_BASE_PORT)).default(0),
  allowPlaintextLogin: writtenBoolean().default(false),
  allowPlaintextApi: writtenBoolean().default(false),
  pop3: writtenBoolean().exactOptional(),
  manageSieve: writtenBoolean().exactOptional(),
  selfService: writtenBoolean().exactOptional(),
});

function witnessFault(written: unknown): string {
  if (typeof written === 'object' && written !== null && 'etcd' in written) {
    const { error } = z.strictObject({ etcd: etcdSchema }).safeParse(written);
    if (error !== undefined) return fieldError(error);
  }
  if (written === 'etcd') return 'write { etcd: { endpoints: [https://etcd1.example.org:2379] } }';
  if (typeof written === 'string' && written.startsWith('/')) return `write { share: ${written} }`;
  return `write { host: ${typeof written === 'string' ? written : 'NAME'} }, or { share: PATH } for a directory`;
}

/** Problem('PlanUnreadable' | 'PlanInvalid') */
export function readPlan(path: string): ClusterSpecification {
  const plan = parsePlan(readPlanFile(path), path);
  const { cluster, witness, networks, address: addresses, ...same } = plan;
  const hosts = plan.hosts.map((host) => specificationOf(host));
  mustServe(hosts, path);
  const located = hosts.find(({ location, roles }) => location !== undefined && !roles.includes('mailbox'));
  if (located !== undefined) throw invalid(path, `hosts: ${located.name} has a location, and only nodes have one`);
  if (plan.sharedStorage !== undefined) mustShare(hosts, path);
  const fault =
    copiesFault({ ...plan, hosts }) ?? plannedFault({ hosts, networks: networks ?? [], moving: addresses ?? [] });
  if (fault !== undefined) throw invalid(path, fault);
  const specification = {
    ...same,
    hosts,
    clusterName: cluster,
    ...(networks === undefined ? {} : { networks }),
    ...(addresses === undefined ? {} : { addresses }),
  };
  if (plan.quorumDisk !== undefined) {
    if (witness !== undefined)
      throw invalid(
        path,
        'quorumDisk: it must be the only vote, but there is also a witness. Leave one of the two out',
      );
    mustBeDirectory('quorumDisk', plan.quorumDisk, path);
    return { ...specification, witness: 'disk' };
  }
  if (witness === undefined) return { ...specification, witness: 'none' };
  if ('etcd' in witness) {
    const unfit = settingsError(witness.etcd);
    if (unfit !== undefined) throw invalid(path, `witness.etcd: ${unfit}`);
    return { ...specification, witness: 'etcd', etcd: witness.etcd };
  }
  if ('host' in witness) {
    mustBeWitness(hosts, witness.host, path);
    return { ...specification, witness: 'process' };
  }
  mustBeDirectory('witness.share', witness.share, path);
  return { ...specification, witness: 'share', witnessShare: witness.share };
}

function copiesFault({
  hosts,
  copies,
  sharedStorage,
}: Pick<ClusterSpecification, 'hosts' | 'copies' | 'sharedStorage'>): string | undefined {
  const nodes = hosts.filter(({ roles, standby }) => roles.includes('mailbox') && standby === undefined).length;
  if (sharedStorage !== undefined)
    return copies === undefined
      ? undefined
      : 'copies: with sharedStorage there is one set of files. Leave one of the two out';
  if (copies === undefined)
    return nodes > MAX_COPIES
      ? `copies: without it, each storage group would have ${nodes} copies. Write copies: 2, or 3`
      : undefined;
  return copies > nodes
    ? `copies: ${copies} copies need as many nodes, and there are ${nodes}. Lower it, or add nodes`
    : undefined;
}

/** The first vote is written there when the cluster is formed. */
function mustBeDirectory(field: string, folder: string, path: string): void {
  if (existsSync(folder) && statSync(folder).isDirectory()) return;
  throw invalid(
    path,
    `${field}: ${folder} is not a directory here. Mount it on this machine too, by the path that the hosts use`,
  );
}

function specificationOf({ standby, ...host }: z.infer<typeof planSchema>['hosts'][number]): HostSpecification {
  if (standby === undefined) return host;
  const lag = lagOf({ ReplayLagTime: standby.replayLag, TruncationLagTime: standby.truncationLag });
  return { ...host, standby: present(lag, 'The schema has both lags') };
}

/** The first host with copies owns them to begin with. */
function mustServe(hosts: readonly HostSpecification[], path: string): void {
  const [first] = hosts.filter(({ roles }) => roles.includes('mailbox'));
  if (first?.standby === undefined) return;
  throw invalid(
    path,
    `hosts: ${first.name} has standby copies and comes first. Put a host without standby copies before it`,
  );
}

/** All have the same files, so none has them late, or twice. */
function mustShare(hosts: readonly HostSpecification[], path: string): void {
  const own = hosts.find(({ standby, secondDisk }) => standby !== undefined || secondDisk !== undefined);
  if (own === undefined) return;
  throw invalid(path, `hosts: ${own.name} has copies of its own beside sharedStorage. Leave one of the two out`);
}

function readPlanFile(path: string): Buffer {
  try {
    return readFileSync(path);
  } catch (error) {
    throw new Problem('PlanUnreadable', `Cannot read the plan ${path}: ${messageOf(error)}. Give the right file.`, {
      cause: error,
    });
  }
}

function parsePlan(bytes: Buffer, path: string): z.infer<typeof planSchema> {
  let value: unknown;
  try {
    value = parseYaml(textOf(bytes));
  } catch (error) {
    throw invalid(path, messageOf(error));
  }
  const result = planSchema.safeParse(value);
  if (result.success) return result.data;
  throw invalid(path, fieldError(result.error));
}

function mustBeWitness(hosts: ClusterSpecification['hosts'], name: string, path: string): void {
  const witnesses = hosts.filter(({ roles }) => roles.includes('witness')).map((host) => host.name);
  if (witnesses.length === 1 && witnesses[0] === name) return;
  throw invalid(path, `witness.host: ${name} must be the one host with the role witness`);
}

function invalid(path: string, state: string): Problem {
  return new Problem('PlanInvalid', `Cannot use the plan ${path}: ${state}. Correct it and run the command again.`);
}
