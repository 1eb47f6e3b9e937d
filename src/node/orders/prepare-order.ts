/**
 * A place for a new copy, as its host prepares it. Whether that needs a port follows from the cluster's format level.
 */
import { formatLevelOf } from '../../cluster/register/format-level.ts';
import type { RegisterDocument } from '../../cluster/register/register-document.ts';
import type { HostConfig } from '../../host/config/config.ts';
import { type CopyPlace, type CopyPlaceOrder, prepareCopyPlace } from '../copy/copy-place.ts';

interface Parts {
  readonly config: HostConfig;
  readonly dataFolder: string;
  /** Problem('NoQuorum') */
  readRegister(): Promise<RegisterDocument>;
}

export async function prepareCopy(parts: Parts, order: CopyPlaceOrder): Promise<CopyPlace> {
  return await prepareCopyPlace(parts.config, parts.dataFolder, order, formatLevelOf(await parts.readRegister()));
}
