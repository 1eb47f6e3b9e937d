/** Each host's own part of the cluster's description. The host reads it, and a node gathers all parts. */
import { access, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { sha256 } from '../../base/checksum.ts';
import { isMissing, isProblem, messageOf, Problem } from '../../base/problem.ts';
import { defineMethod, handler, type MethodHandler } from '../../base/wire/method.ts';
import { text, unchecked } from '../../base/wire/schemas.ts';
import { type Identity, identityFolders, identityPaths } from '../../platform/certificates/identity.ts';
import { hostFiles } from '../../platform/config/cluster-files.ts';
import type { HostConfig } from '../../platform/config/config.ts';
import { decodeKeyRing, keysIn } from '../../platform/config/secrets-key.ts';
import type { HostLinks } from '../../processes/common/host-links.ts';

export interface HostDescription {
  /** The host's configuration that is in effect, which may differ from its holdfast.yaml. */
  readonly config: HostConfig;
  /** The certificate of the cluster's authority, PEM. Never its key. */
  readonly authority: string;
  /** In hex. This key seals settings and signs return addresses. */
  readonly heartbeatKey?: string;
  /** Hex: the keys of `secrets.key`, and the heartbeat keys of an unfinished replacement. */
  readonly otherKeys?: readonly string[];
  /** The certificate and key that the host presents to mail clients. */
  readonly clients?: Identity;
  /** Whether the demo started this host. */
  readonly isDemo?: boolean;
}

/** The request is the digest of the description that the caller has. The response is null if that is still current. */
const describeHostMethod = defineMethod('describe-host', {
  callers: ['mailbox'],
  timeoutMs: 1_500,
  request: text(64),
  response: unchecked<Known | null>(),
});

interface DescribingHost {
  readonly config: HostConfig;
  readonly dataFolder: string;
  readonly links: Pick<HostLinks, 'ask'>;
}

interface Known {
  readonly digest: string;
  readonly description: HostDescription;
}

export class HostDescriptions {
  readonly #host: DescribingHost;
  #known: ReadonlyMap<string, Known> = new Map();

  constructor(host: DescribingHost) {
    this.#host = host;
  }

  /** The descriptions of the hosts that responded last time. */
  get answered(): Readonly<Record<string, HostDescription>> {
    return Object.fromEntries([...this.#known].map(([name, { description }]) => [name, description]));
  }

  /** Changes when `answered` does. */
  get state(): string {
    return [...this.#known.values()].map(({ digest }) => digest).join();
  }

  /**
   * Problem('HostNotDescribed') if this host's own part is unreadable. Failures of other hosts are left to the status
   * commands.
   */
  async gather(): Promise<void> {
    const responses = this.#host.config.hosts.map(async ({ name }) => {
      const known = await this.#ask(name);
      return known === undefined ? [] : [[name, known] as const];
    });
    this.#known = new Map((await Promise.all(responses)).flat());
  }

  async #ask(name: string): Promise<Known | undefined> {
    if (name === this.#host.config.host) return await describeOwn(this.#host);
    const before = this.#known.get(name);
    try {
      const response = await this.#host.links.ask(name, describeHostMethod, before?.digest ?? '');
      return (response as Known | null) ?? before;
    } catch (error) {
      if (!isProblem(error)) throw error;
      return undefined;
    }
  }
}

export function describeHostHandler(host: DescribingHost): MethodHandler<unknown> {
  return handler(describeHostMethod, async (knownDigest) => {
    const own = await describeOwn(host);
    return own.digest === knownDigest ? null : own;
  });
}

async function describeOwn({ config, dataFolder }: DescribingHost): Promise<Known> {
  try {
    const json = JSON.stringify(await readOwn(config, dataFolder));
    return { digest: sha256(Buffer.from(json)).toString('hex'), description: JSON.parse(json) as HostDescription };
  } catch (cause) {
    throw new Problem('HostNotDescribed', `Cannot describe ${config.host}: ${messageOf(cause)}.`, { cause });
  }
}

/** Reads on libuv's pool and parses no certificate, because this thread also renews the leases. */
async function readOwn(config: HostConfig, dataFolder: string): Promise<HostDescription> {
  const authority = await readFile(identityPaths(join(dataFolder, identityFolders.host)).ca, 'utf8');
  const heartbeatKey = await ifThere(readFile(hostFiles.heartbeatKey(dataFolder), 'hex'));
  const rings = [hostFiles.secretsKey, hostFiles.otherHeartbeatKeys].map((file) => ifThere(readFile(file(dataFolder))));
  const otherKeys = (await Promise.all(rings)).flatMap((bytes) => keysIn(bytes && decodeKeyRing(bytes)));
  const clients = config.clients && (await ifThere(readPem(join(dataFolder, identityFolders.clients))));
  const isDemo = await ifThere(access(hostFiles.processGroup(dataFolder)).then(() => true));
  return {
    config,
    authority,
    ...(heartbeatKey && { heartbeatKey }),
    ...(otherKeys.length > 0 && { otherKeys }),
    ...(clients && { clients }),
    ...(isDemo && { isDemo }),
  };
}

async function readPem(folder: string): Promise<Identity> {
  const paths = identityPaths(folder);
  const read = (path: string): Promise<string> => readFile(path, 'utf8');
  return { certificate: await read(paths.certificate), key: await read(paths.key), ca: await read(paths.ca) };
}

function ifThere<T>(reading: Promise<T>): Promise<T | undefined> {
  return reading.catch((error: unknown) => (isMissing(error) ? undefined : Promise.reject(error)));
}
