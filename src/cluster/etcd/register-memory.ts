/**
 * The port by which a host keeps the newest document that it has read in etcd. etcd is somebody else's store: it can be
 * restored from an old snapshot, or be lost. A version below the one kept shows that, and the newest document among all
 * nodes is the register, because whoever changes it keeps it before he acts on it.
 */
import { member, type RegisterDocument } from '../register/register-document.ts';

export interface RegisterMemory {
  /** Also after a restart. */
  readonly document: RegisterDocument | undefined;
  /** `document` is it at once. Resolves when its version is durable, or the log says why not. */
  keep(document: RegisterDocument): Promise<void>;
}

/**
 * The register as these hosts have kept it, with the furthest hint that any has seen. The leases are set back to 0,
 * which no owner has: whoever watches one begins to count again, and outwaits every lease of the time before.
 */
export function newestKept(documents: readonly RegisterDocument[]): RegisterDocument | undefined {
  const [newest] = documents.toSorted((left, right) => right.version - left.version);
  if (newest === undefined) return undefined;
  const peers = documents.filter(({ version }) => version === newest.version);
  const groups = Object.entries(newest.storageGroups).map(([name, group]) => {
    const hints = peers.map((document) => member(document.storageGroups, name)?.hint ?? group.hint);
    return [name, { ...group, hint: hints.reduce((best, hint) => (hint.lsn > best.lsn ? hint : best)) }];
  });
  const nodes = Object.entries(newest.nodes).map(([host, node]) => [host, { ...node, lease: 0 }]);
  return { ...newest, nodes: Object.fromEntries(nodes), storageGroups: Object.fromEntries(groups) };
}
