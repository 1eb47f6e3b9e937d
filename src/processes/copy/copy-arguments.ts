/** The arguments with which a host's service starts the process of a copy. */
import type { KnownCopies } from '../../cluster/register/register-document.ts';
import type { HostConfig } from '../../platform/config/config.ts';
import type { CopySettings } from '../../replication/copy-options.ts';

/** What the cluster service hands over at the start, as arguments of the process. */
export interface CopyArguments extends CopySettings {
  /** As the service read it: this process need not load what reads it. */
  readonly config: HostConfig;
  readonly dataFolder: string;
  readonly storageGroup: string;
  readonly copy: string;
  /** Absolute. */
  readonly folder: string;
  /** On storage that other hosts reach; `hasLog`: something was written there. Null: on a disk of its own. */
  readonly shared: { readonly hasLog: boolean } | null;
  readonly known: KnownCopies;
  readonly incarnation: number;
  readonly suspended: string | null;
}
