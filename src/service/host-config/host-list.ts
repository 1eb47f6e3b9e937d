/**
 * This host's list of the cluster's hosts, in holdfast.yaml. Commands change it at run time, in this order: the file
 * (replaced and synced), agreed.json, the configuration in memory, and then the listeners. A host that missed a request
 * has an older list, and the request can be repeated.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import type { DomainChange } from '../../admin/domains/accepted-domains.ts';
import type { descriptionMethods } from '../../admin/host-methods.ts';
import type { StorageGroupList } from '../../admin/storage/storage-group-list.ts';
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
import { type HostConfig, type HostEntry, hostEntry, parseConfig } from '../../platform/config/config.ts';
import {
  textWithDomains,
  textWithHost,
  textWithKeys,
  textWithNetworks,
  textWithoutHost,
  textWithStorageGroups,
} from '../../platform/config/config-edit.ts';
import { replaceFile, replaceFileOnPool } from '../../platform/disk/synced-files.ts';
import { requireLocalAddress } from '../../platform/network/own-address.ts';
import { type Agreed, changeAgreed, readAgreed } from './agreed-config.ts';
import { updatesOf } from './config-updates.ts';

export interface AddHostRequest {
  readonly entry: HostEntry;
  /** By network; empty where there is no list of networks. */
  readonly addresses: Readonly<Record<string, string>>;
  /** As the configuration names it from now on; absent leaves it. */
  readonly witness?: Witness | undefined;
  /** The version of the register that the order was given over; what an older one says of the host is past. */
  readonly version: number;
}

export type RemoveHostRequest = RequestOf<typeof descriptionMethods.removeHost>;

/** A vote or a copy has written here. A folder that was made for a node to come holds nothing yet. */
function holdsState(dataFolder: string): boolean {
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
  /** This host is none of the cluster any more, and what it knows of it is worth nothing: it must not go on. */
  readonly onEvicted: () => void;
}

/** Problem('HostEvicted') when this folder is of a host that was evicted. */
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
  /** Perhaps: the note knows it, and is looked at until it says no. */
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

  /** By host: of its certificate. Problem('ConfigInvalid' | 'ConfigNotWritten') */
  saveKeys(keys: ReadonlyMap<string, string>): Promise<void> {
    return this.#change(`keys of ${[...keys.keys()].join(', ')}`, (text, path) => textWithKeys(text, path, keys));
  }

  /** By host: the version of the register over which it was added here. */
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

  /** This host is elsewhere than before, and has not told the cluster yet. */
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
  changeStorageGroups(list: StorageGroupList): Promise<void> {
    return this.#change('storage groups', (text, path) => textWithStorageGroups(text, path, list));
  }

  /** Problem('ConfigInvalid' | 'ConfigNotWritten') */
  changeDomains({ what, domain }: DomainChange): Promise<void> {
    return this.#change(domain, (text, path) =>
      textWithDomains(text, path, { [what]: [domain], canonical: canonicalDomain }),
    );
  }

  /** Whether `document` may describe the cluster otherwise than this host knows it. */
  hasToLearn(document: RegisterDocument): boolean {
    const { config, moved = [] } = this.#options;
    return this.#unlearned.length > 0 || updatesOf(document, config, moved).length > 0;
  }

  /** An older document than the last one is past. A part that cannot be taken over keeps no other from it. */
  learn(document: RegisterDocument): Promise<void> {
    const { config, moved = [] } = this.#options;
    return this.#mutex.run(async () => {
      if (document.version < this.#learnedVersion) return;
      this.#learnedVersion = document.version;
      const unlearned: string[] = [];
      for (const { what, change } of updatesOf(document, config, moved)) {
        await this.#write(what, change).catch((error: unknown) => {
          if (!isProblem(error)) throw error;
          unlearned.push(`the register has other ${what}. ${error.message}`);
        });
      }
      this.#unlearned = unlearned;
    });
  }

  /** What the register says and this host could not take over; each with the reason. */
  get unlearned(): readonly string[] {
    return this.#unlearned;
  }

  /** A host that is not there is no error. Problem('ConfigInvalid' | 'NetworksUnfit' | 'ConfigNotWritten') */
  async remove({ host, witness }: RemoveHostRequest): Promise<void> {
    if (host === this.#options.config.host) return this.#endForGood();
    await this.#change(host, (text, path) => textWithoutHost(text, path, host, witness));
  }

  /**
   * The register says that this host was evicted, perhaps while it was dead. A folder that holds what it once knew is
   * not used again; a new one waits to be added.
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
    // In this order: by the other one a kill between them would make an edit against the order.
    await replaceFileOnPool(path, text).catch((error: unknown) => Promise.reject(notWritten(path, error)));
    await this.#agree(what, next);
  }

  /** What `next` makes of the configuration holds from now on. The file says it already. Problem('ConfigNotWritten') */
  agree(what: string, next: (config: HostConfig) => HostConfig): Promise<void> {
    return this.#mutex.run(() => this.#agree(what, next(this.#options.config)));
  }

  /** Beside the configuration that holds. */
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
