/** Reads the cluster's certificate authority: its certificate, and its key if an administrator left it on this host. */
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { identityFolders, readIdentity } from '../../platform/certificates/identity.ts';
import { clusterFiles } from '../../platform/config/cluster-files.ts';

/** PEM. Problem('CertificateUnreadable') */
export function clusterAuthority(dataFolder: string): {
  readonly certificate: string;
  readonly key: string | undefined;
} {
  const { ca: certificate } = readIdentity(join(dataFolder, identityFolders.host));
  const folder = [dataFolder, dirname(dataFolder)].map(clusterFiles.authority).find((each) => existsSync(each));
  return { certificate, key: folder === undefined ? undefined : readIdentity(folder).key };
}
