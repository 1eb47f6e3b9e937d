/**
 * Reads the plan of a new cluster: one YAML file with what only the administrator can know. Ports, ids and certificates
 * are derived from it. Its networks have the same form as in holdfast.yaml.
 */
import { existsSync, readFileSync, statSync } from 'node:fs';
import * as v from 'valibot';
import type { z } from 'zod';
import { acceptedDomain } from '../../admin/domains/domain-parameters.ts';
import { addressOfMachine, mailAddress } from '../../admin/parameters/schemas.ts';
import { lagOf, lagText } from '../../admin/storage/standby-lag.ts';
import { present } from '../../base/assert.ts';
import { messageOf, Problem } from '../../base/problem.ts';
import { textOf } from '../../base/text/file-text.ts';
import { canSpread } from '../../cluster/addresses/address-shares.ts';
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
import { fieldError, readFields } from '../../platform/config/field-error.ts';
import {
  fields,
  prepared,
  writtenBoolean,
  writtenNumber,
  writtenText,
  writtenWord,
} from '../../platform/config/written-values.ts';
import { parseYaml } from '../../platform/config/yaml-text.ts';
import type { ClusterSpecification, HostSpecification } from './cluster-specification.ts';
import { plannedFault } from './plan-addresses.ts';

/** Keeps every derived port within the valid range. */
const HIGHEST_BASE_PORT = 60_000;

/** The number of copies is limited because every commit waits for all of them. */
const MAX_COPIES = 16;

/** A text that is checked like the command parameter with the same meaning. */
function asParameter(parameter: z.ZodString) {
  return v.pipe(
    v.string(),
    v.rawTransform(({ dataset: { value }, addIssue }) => {
      const { data, error } = parameter.safeParse(value);
      for (const { message } of error?.issues ?? []) addIssue({ message });
      return data ?? value;
    }),
  );
}

const lagSchema = writtenText(asParameter(lagText()));

const movingAddress = v.pipe(
  v.string(),
  v.check(
    (text) => parseFloatingAddress(text) !== undefined,
    'an address is expected, such as 192.0.2.20 or 192.0.2.20/24',
  ),
);

const planSchema = fields({
  cluster: hostNameSchema,
  server: hostNameSchema,
  storageGroups: v.optional(
    v.pipe(
      v.array(v.pipe(v.string(), v.minLength(1), v.maxCodePoints(64))),
      v.minLength(1),
      v.maxLength(MAX_STORAGE_GROUPS),
    ),
    ['First Storage Group'],
  ),
  /** The number of nodes on which each storage group has a copy. Defaults to all nodes. */
  copies: v.exactOptional(writtenNumber(1, MAX_COPIES)),
  mode: v.optional(writtenWord(['sync', 'sync-strict', 'async']), 'sync'),
  acceptedDomains: v.pipe(v.array(asParameter(acceptedDomain)), v.minLength(1)),
  /** The server's floating addresses. They move to the node at which clients reach their mail. */
  address: v.exactOptional(
    prepared(
      (written) => (typeof written === 'string' ? [written] : written),
      v.pipe(v.array(movingAddress), v.minLength(1), v.maxLength(8)),
    ),
  ),
  addressCommand: v.exactOptional(
    v.pipe(v.string(), v.startsWith('/', 'the absolute path of a program, such as /usr/local/bin/move-address')),
  ),
  spreadAddresses: v.exactOptional(writtenBoolean),
  /** The recipient of mail for postmaster. The mailbox may be created later. */
  postmaster: v.exactOptional(asParameter(mailAddress)),
  hosts: v.pipe(
    v.array(
      fields({
        name: hostNameSchema,
        roles: v.pipe(
          rolesSchema,
          v.check((roles) => roles.length > 0, 'at least one role'),
        ),
        address: asParameter(addressOfMachine('Where the others find it.')),
        location: v.exactOptional(locationSchema),
        /** Makes this host's copies standby copies, with these lags. */
        standby: v.exactOptional(
          fields({ replayLag: v.optional(lagSchema, '1d'), truncationLag: v.optional(lagSchema, '0') }),
        ),
        /** A folder on another disk of this host, for a second copy of each storage group. */
        secondDisk: v.exactOptional(v.pipe(v.string(), v.startsWith('/', 'an absolute path, such as /disk2/holdfast'))),
      }),
    ),
    v.minLength(1),
    v.maxLength(MAX_NODES),
  ),
  /** Shared storage instead of copies. Every mailbox host must reach the directory by this path. */
  sharedStorage: v.exactOptional(
    fields({
      folder: v.pipe(v.string(), v.startsWith('/', 'an absolute path, such as /mnt/mail')),
      fenceCommand: v.exactOptional(v.pipe(v.string(), v.minLength(1), v.maxCodePoints(1_000))),
    }),
  ),
  networks: v.optional(v.pipe(v.array(networkSchema), v.minLength(1), v.maxLength(8))),
  /**
   * A directory that every host reaches by this path, or a host with the witness role. An odd number of nodes needs
   * neither. Alternatively etcd, which works with any number of nodes.
   */
  witness: v.optional(
    v.union(
      [
        fields({ share: v.pipe(v.string(), v.startsWith('/')) }),
        fields({ host: hostNameSchema }),
        fields({ etcd: etcdSchema }),
      ],
      ({ input }) => witnessFault(input),
    ),
  ),
  /** Replaces the witness: a directory that every host reaches by this path, and that is the only vote. */
  quorumDisk: v.exactOptional(v.pipe(v.string(), v.startsWith('/', 'an absolute path, such as /mnt/quorum'))),
  /** Added to every port. With 0, the well-known ports are used. */
  basePort: v.optional(writtenNumber(0, HIGHEST_BASE_PORT), 0),
  allowPlaintextLogin: v.optional(writtenBoolean, false),
  allowPlaintextApi: v.optional(writtenBoolean, false),
  pop3: v.exactOptional(writtenBoolean),
  manageSieve: v.exactOptional(writtenBoolean),
  selfService: v.exactOptional(writtenBoolean),
});

function witnessFault(written: unknown): string {
  if (typeof written === 'object' && written !== null && 'etcd' in written) {
    const { issues } = readFields(fields({ etcd: etcdSchema }), written);
    if (issues !== undefined) return fieldError(issues);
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
  if (plan.spreadAddresses === true && !canSpread(addresses ?? []))
    throw invalid(path, 'spreadAddresses: that needs two IPv4 or two IPv6 addresses. List them under address');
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

/** The directory must exist, because the first vote is written there when the cluster is formed. */
function mustBeDirectory(field: string, folder: string, path: string): void {
  if (existsSync(folder) && statSync(folder).isDirectory()) return;
  throw invalid(
    path,
    `${field}: ${folder} is not a directory here. Mount it on this machine too, by the path that the hosts use`,
  );
}

function specificationOf({ standby, ...host }: v.InferOutput<typeof planSchema>['hosts'][number]): HostSpecification {
  if (standby === undefined) return host;
  const lag = lagOf({ ReplayLagTime: standby.replayLag, TruncationLagTime: standby.truncationLag });
  return { ...host, standby: present(lag, 'The schema has both lags') };
}

/** The first mailbox host starts with the active copies, so its copies must not be standby copies. */
function mustServe(hosts: readonly HostSpecification[], path: string): void {
  const [first] = hosts.filter(({ roles }) => roles.includes('mailbox'));
  if (first?.standby === undefined) return;
  throw invalid(
    path,
    `hosts: ${first.name} has standby copies and comes first. Put a host without standby copies before it`,
  );
}

/** On shared storage all hosts use the same files, so no host can have a standby copy or a second copy. */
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

function parsePlan(bytes: Buffer, path: string): v.InferOutput<typeof planSchema> {
  let value: unknown;
  try {
    value = parseYaml(textOf(bytes));
  } catch (error) {
    throw invalid(path, messageOf(error));
  }
  const result = readFields(planSchema, value);
  if (result.success) return result.output;
  throw invalid(path, fieldError(result.issues));
}

function mustBeWitness(hosts: ClusterSpecification['hosts'], name: string, path: string): void {
  const witnesses = hosts.filter(({ roles }) => roles.includes('witness')).map((host) => host.name);
  if (witnesses.length === 1 && witnesses[0] === name) return;
  throw invalid(path, `witness.host: ${name} must be the one host with the role witness`);
}

function invalid(path: string, state: string): Problem {
  return new Problem('PlanInvalid', `Cannot use the plan ${path}: ${state}. Correct it and run the command again.`);
}
