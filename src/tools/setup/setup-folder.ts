/**
 * Forms a one-node cluster in the first machine's folder. The answers are saved first and holdfast.yaml last. So a
 * folder with only the answers holds nothing of value and is formed again, and one with both lacks only the later
 * commands.
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import { domainToASCII } from 'node:url';
import { messageOf, Problem } from '../../base/problem.ts';
import { defaultHeartbeat } from '../../cluster/networks/cluster-network.ts';
import { clusterFiles, hostFiles } from '../../platform/config/cluster-files.ts';
import { FOLDER_LOCK_NAME, lockFolder } from '../../platform/disk/folder-lock.ts';
import { replaceFile, syncPath } from '../../platform/disk/synced-files.ts';
import { cardAddresses } from '../../platform/network/network-cards.ts';
import type { ClusterSpecification } from '../../service/formation/cluster-specification.ts';
import { formClusterIn } from '../../service/formation/form-cluster.ts';
import { answersSchema, floatingAddressesOf, type SetupAnswers } from './setup-answers.ts';

const STAGING = 'forming';

/** Undefined if no setup was begun here, or it is complete. Problem('SetupNoteUnreadable') */
export function savedAnswers(dataFolder: string): SetupAnswers | undefined {
  const path = hostFiles.setup(dataFolder);
  try {
    return existsSync(path) ? answersSchema.parse(JSON.parse(readFileSync(path, 'utf8'))) : undefined;
  } catch (cause) {
    const state = `${path} cannot be read (${messageOf(cause).split('\n')[0]})`;
    throw new Problem('SetupNoteUnreadable', `Cannot continue the setup: ${state}. Run it as root.`, { cause });
  }
}

/** The files in a folder without a host, unless an interrupted setup has left them. */
export function foreignFilesIn(dataFolder: string): readonly string[] {
  if (!existsSync(dataFolder) || existsSync(hostFiles.setup(dataFolder))) return [];
  return contentOf(dataFolder).filter((name) => name !== 'lost+found');
}

function contentOf(dataFolder: string): readonly string[] {
  const own = [FOLDER_LOCK_NAME, basename(hostFiles.setup(dataFolder))];
  return readdirSync(dataFolder).filter((name) => !own.some((each) => name.startsWith(each)));
}

export function specificationOf(answers: SetupAnswers): ClusterSpecification {
  const { domain, admin, host, address, floatingAddress, privateAddress, basePort } = answers;
  const network = (name: string, role: 'private' | 'mixed', priority: number, own: string) => {
    const { prefixLength = 24 } = cardAddresses().find((card) => card.address === own) ?? {};
    return { name, role, priority, prefixLength, heartbeat: defaultHeartbeat, addresses: { [host]: own } };
  };
  return {
    clusterName: domainToASCII(domain).replace(/\..*$/, ''),
    server: 'mbx01',
    storageGroups: ['First Storage Group'],
    mode: 'sync',
    basePort,
    acceptedDomains: [domain],
    postmaster: admin,
    allowPlaintextLogin: false,
    usesPort443: true,
    witness: 'none',
    hosts: [{ name: host, roles: ['mailbox', 'hub', 'access'], address }],
    ...(answers.takeoverMs !== undefined && { takeoverMs: answers.takeoverMs }),
    ...(floatingAddress !== '' && { addresses: floatingAddressesOf(answers) }),
    ...(privateAddress !== '' && {
      networks: [network('Private', 'private', 1, privateAddress), network('Public', 'mixed', 2, address)],
    }),
  };
}

/** The folder must have no holdfast.yaml and no foreign files. Problem('DataFolderInUse' | 'NetworksUnfit' | …) */
export async function formInPlace(dataFolder: string, answers: SetupAnswers): Promise<void> {
  mkdirSync(dataFolder, { recursive: true, mode: 0o700 });
  const lock = lockFolder(dataFolder);
  try {
    // Another setup may have finished while this one was prompting.
    if (existsSync(hostFiles.config(dataFolder)))
      throw new Problem(
        'DataFolderInUse',
        `Cannot set up in ${dataFolder}: a host was created there in the meantime. Run setup again.`,
      );
    replaceFile(hostFiles.setup(dataFolder), JSON.stringify(answers));
    for (const name of contentOf(dataFolder))
      if (name !== 'lost+found') rmSync(join(dataFolder, name), { recursive: true });
    const staging = join(dataFolder, STAGING);
    await formClusterIn(staging, specificationOf(answers));
    moveUp(staging, clusterFiles.host(staging, answers.host), dataFolder);
  } finally {
    lock.release();
  }
}

function moveUp(staging: string, host: string, dataFolder: string): void {
  for (const name of readdirSync(staging, { recursive: true, encoding: 'utf8' })) syncPath(join(staging, name));
  const config = hostFiles.config(host);
  const paths = readdirSync(host).map((name) => join(host, name));
  for (const path of [clusterFiles.authority(staging), clusterFiles.administrator(staging), ...paths])
    if (path !== config) renameSync(path, join(dataFolder, basename(path)));
  syncPath(dataFolder);
  renameSync(config, hostFiles.config(dataFolder));
  syncPath(dataFolder);
}

export function endSetup(dataFolder: string): void {
  for (const path of [join(dataFolder, STAGING), hostFiles.setup(dataFolder)])
    rmSync(path, { recursive: true, force: true });
}
