/**
 * This host's list of the cluster's hosts, in holdfast.yaml. Commands change it at run time, in this order: the file
 * (replaced and synced), agreed.json, the configuration in memory, and then the listeners. A host that missed a request
 * has an older list, and the request can be repeated.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import type { DomainChange } from '../../admin/domains/accepted-domains.ts';
import type { descriptionMethods } from '../../admin/host-methods.ts';
import { BoundedMutex } from '../../base/async/mutex.ts';
import type { Logger } from '../../base/logger.ts';
import { isProblem, messageOf, Problem } from '../../base/problem.ts';
import { textOf } from '../../base/text/file-text.ts';
import type { RequestOf } from '../../base/wire/method.ts';
import type { NetworkChange } from '../../cluster/networks/network-changes.ts';
import { member, type RegisterDocument } from '../../cluster/register/register-document.ts';
import type { Witness } from '../../cluster/votes/acceptor-places.ts';
import { canonicalDomain } from '../../mail/address.ts';
import { adoptHosts } from '../../platform/config/adopt-hosts.ts';
import { hostFiles } from '../../platform/config/cluster-files.ts';
import { type HostConfig, type HostEntry, parseConfig } from '../../platform/config/config.ts';
import {
  textWithDomains,
  textWithHost,
  textWithKeys,
  textWithNetworks,
  textWithoutHost,
} from '../../platform/config/config-edit.ts';
import { hostEntry } from '../../platform/config/config-lookups.ts';
import { replaceFile, replaceFileOnPool } from '../../platform/disk/synced-files.ts';
import { requireLocalAddress } from '../../platform/network/own-address.ts';
import { type Agreed, changeAgreed, readAgreed } from './agreed-config.ts';
import { updatesOf } from './config-updates.ts';

export interface AddHostRequest {
  readonly entry: HostEntry;
  /** The host's address on each network. Empty if the cluster has no list of networks. */
  readonly addresses: Readonly<Record<string, string>>;
  /** The witness that the configuration names from now on. If absent, the witness is unchanged. */
  readonly witness?: Witness | undefined;
  /** The register version on which the request is based. What older versions say about the host is outdated. */
  readonly version: number;
}

export type RemoveHostRequest = RequestOf<typeof descriptionMethods.removeHost>;

/** Whether a vote or a copy has written to the folder. A folder that was prepared for a new node has no state yet. */
export function holdsState(dataFolder: string): boolean {
  const copies = entriesOf(hostFiles.copies(dataFolder)).map((name) => hostFiles.copy(dataFolder, name));
  return [hostFiles.acceptor(dataFolder), ...copies].some((folder) => entriesOf(folder).length > 0);
}

function entriesOf(folder: string): readonly string[] {
  return existsSync(folder) ? readdirSync(folder) : [];
}

const MAX_WAITING_CHANGES = 256;

export interface HostListOptions {
  readonly config: HostConfig;
  readonly dataFolder: string;
  readonly logger: Logger;
  /** The hosts whose entries were edited before this start. */
  readonly moved?: readonly string[];
  readonly onChanged: () => void;
  /** Called when this host has been evicted. Its knowledge of the cluster is then invalid, so it must stop. */
  readonly onEvicted: () => void;
}

/** Problem('HostEvicted') if this folder belongs to a host that was evicted. */
export function refuseEvicted(dataFolder: string, host: string): void {
  const note = hostFiles.evicted(dataFolder);
  if (!existsSync(note)) return;
  throw new Problem(
    'HostEvicted',
    `Cannot start ${host}: it was evicted from the cluster (${note}). Move ${dataFolder} away; to come back it needs a new folder and Add-ClusterNode.`,
  );
}

export class HostList {
  readonly #options: HostListOptions;
  /** The files are synced on libuv's pool: a slow disk must not cost a lease. */
  readonly #mutex = new BoundedMutex('holdfast.yaml', MAX_WAITING_CHANGES);
  readonly #addedOver = new Map<string, number>();
  readonly #pastPlaces = new Map<string, string>();
  /** False once agreed.json has said that this host has not moved. Until then, `hasMoved` reads that file. */
  #hasMoved = true;
  #learnedVersion = 0;
  #unlearned: readonly string[] = [];

  constructor(options: HostListOptions) {
    this.#options = options;
  }

  /** Problem('ConfigInvalid' | 'NetworksUnfit' | 'ConfigNotWritten') */
  add(request: AddHostRequest): Promise<void> {
    this.#addedOver.set(request.entry.name, request.version);
    return this.#change(request.entry.name, (text, path) => textWithHost(text, path, request, request.witness));
  }

  /** Saves the key of each host's certificate. Problem('ConfigInvalid' | 'ConfigNotWritten') */
  saveKeys(keys: ReadonlyMap<string, string>): Promise<void> {
    return this.#change(`keys of ${[...keys.keys()].join(', ')}`, (text, path) => textWithKeys(text, path, keys));
  }

  /** For each host, the register version of the request that added it here. */
  get addedOver(): ReadonlyMap<string, number> {
    return this.#addedOver;
  }

  /**
   * The edited hosts for which the register still has the address from before the edit. When a site moves, a host that
   * believed those addresses could reach no other, not even to report its own. Call this at every poll: the first one
   * defines which addresses are old.
   */
  pastIn({ places = {} }: RegisterDocument): readonly string[] {
    return (this.#options.moved ?? []).filter((host) => {
      const said = JSON.stringify(member(places, host) ?? null);
      if (!this.#pastPlaces.has(host)) this.#pastPlaces.set(host, said);
      return this.#pastPlaces.get(host) === said;
    });
  }

  /** Whether this host's address has changed, and the register does not have the new one yet. */
  get hasMoved(): boolean {
    const { config, dataFolder } = this.#options;
    this.#hasMoved &&= readAgreed(dataFolder, config)?.hasMoved === true;
    return this.#hasMoved;
  }

  /** Problem('ConfigInvalid' | 'NetworksUnfit' | 'NetworksNotListed' | 'ConfigNotWritten' | 'AddressNotHere') */
  async changeNetworks(change: NetworkChange): Promise<void> {
    if (change.what === 'enable-name' && change.host === this.#options.config.host)
      await requireLocalAddress(change.address);
    await this.#change(change.what, (text, path) => textWithNetworks(text, path, change));
  }

  /** Problem('ConfigInvalid' | 'ConfigNotWritten') */
  changeDomains({ what, domain }: DomainChange): Promise<void> {
    return this.#change(domain, (text, path) =>
      textWithDomains(text, path, { [what]: [domain], canonical: canonicalDomain }),
    );
  }

  /** Whether `document` may differ from this host's configuration. */
  hasToLearn(document: RegisterDocument): boolean {
    const { config, moved = [] } = this.#options;
    return this.#unlearned.length > 0 || updatesOf(document, config, moved).length > 0;
  }

  /**
   * Updates the configuration from `document`, unless it is older than the last one. If one update fails, the others
   * are still applied.
   */
  learn(document: RegisterDocument): Promise<void> {
    const { config, moved = [] } = this.#options;
    return this.#mutex.run(async () => {
      if (document.version < this.#learnedVersion) return;
      this.#learnedVersion = document.version;
      const unlearned: string[] = [];
      for (const { what, change } of updatesOf(document, config, moved)) {
        await this.#write(what, change).catch((error: unknown) => {
          if (!isProblem(error)) throw error;
          unlearned.push(`the ${what} in the register differ from this host's. ${error.message}`);
        });
      }
      this.#unlearned = unlearned;
    });
  }

  /** The updates from the register that this host could not apply, each with the reason. */
  get unlearned(): readonly string[] {
    return this.#unlearned;
  }

  /** Removing an unknown host is not an error. Problem('ConfigInvalid' | 'NetworksUnfit' | 'ConfigNotWritten') */
  async remove({ host, witness }: RemoveHostRequest): Promise<void> {
    if (host === this.#options.config.host) return this.#endForGood();
    await this.#change(host, (text, path) => textWithoutHost(text, path, host, witness));
  }

  /**
   * Called when the register says that this host was evicted, perhaps while it was down. A folder with state from
   * before the eviction is never used again. A new folder waits until its host is added.
   */
  evictedByRegister(): void {
    const { config, dataFolder } = this.#options;
    // A folder that was recreated does not know its key from the register.
    const wasKnown = hostEntry(config, config.host).key !== undefined;
    if (wasKnown || holdsState(dataFolder)) this.#endForGood();
  }

  #endForGood(): void {
    const { dataFolder, logger, onEvicted } = this.#options;
    replaceFile(hostFiles.evicted(dataFolder), 'This host was evicted from the cluster.\n');
    logger.warn({}, 'this host was evicted from the cluster');
    onEvicted();
  }

  #change(what: string, change: (text: string, path: string) => string): Promise<void> {
    return this.#mutex.run(() => this.#write(what, change));
  }

  async #write(what: string, change: (text: string, path: string) => string): Promise<void> {
    const { config, dataFolder } = this.#options;
    const path = hostFiles.config(dataFolder);
    const next = parseConfig(change(JSON.stringify(config), path), path);
    const text = change(this.#read(path), path);
    // Write holdfast.yaml before agreed.json. In the reverse order, a crash in between would look like an edit that
    // undoes the change.
    await replaceFileOnPool(path, text).catch((error: unknown) => Promise.reject(notWritten(path, error)));
    await this.#agree(what, next);
  }

  /**
   * Puts the configuration that `next` returns into effect. holdfast.yaml already contains the change.
   * Problem('ConfigNotWritten')
   */
  agree(what: string, next: (config: HostConfig) => HostConfig): Promise<void> {
    return this.#mutex.run(() => this.#agree(what, next(this.#options.config)));
  }

  /** Saves state in agreed.json, next to the configuration that is in effect. */
  saveState(change: Partial<Omit<Agreed, 'config'>>): Promise<void> {
    const { config, dataFolder } = this.#options;
    return this.#mutex.run(() => changeAgreed(dataFolder, { ...change, config }));
  }

  async #agree(what: string, next: HostConfig): Promise<void> {
    const { config, dataFolder, logger, onChanged } = this.#options;
    const path = hostFiles.agreed(dataFolder);
    await changeAgreed(dataFolder, { config: next }).catch((error: unknown) => Promise.reject(notWritten(path, error)));
    adoptHosts(config, next);
    config.witness = next.witness;
    config.quorumDisk = next.quorumDisk;
    if (next.lacksWitness === undefined) delete config.lacksWitness;
    else config.lacksWitness = next.lacksWitness;
    config.location = next.location;
    config.clusteredMailboxServer.name = next.clusteredMailboxServer.name;
    const { hosts, networks = [] } = config;
    const names = { hosts: hosts.map(({ name }) => name), networks: networks.map(({ name }) => name) };
    logger.warn({ what, ...names }, 'the configuration has changed');
    onChanged();
  }

  #read(path: string): string {
    try {
      return textOf(readFileSync(path));
    } catch (error) {
      throw notWritten(path, error);
    }
  }
}

function notWritten(path: string, cause: unknown): Problem {
  return new Problem(
    'ConfigNotWritten',
    `Cannot change the list of hosts on ${path}: ${messageOf(cause)}. Fix that, and run the command again.`,
    { cause },
  );
}
