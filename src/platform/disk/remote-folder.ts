/** Detects whether a folder is on another machine's disk, by the type of its file system. Works only on Linux. */
import { readFileSync } from 'node:fs';

/** Not those that containers have for disks of their own machine, such as 9p. */
const REMOTE_KINDS = /^(nfs4?|cifs|smb3|smbfs|afs|ceph|lustre|fuse\.(sshfs|glusterfs|ceph|ceph-fuse|rclone|s3fs))$/;

/** `path`: absolute, without links. Returns what is mounted there, such as `nfs4 server:/mail`. */
export function remoteDiskOf(path: string, mounts: string = presentMounts()): string | undefined {
  let nearest = { point: '', kind: '', source: '' };
  for (const line of mounts.split('\n')) {
    const [source = '', point = '', kind = ''] = line.split(' ').map(unescaped);
    // A later one on the same point covers the earlier.
    if (isWithin(point, path) && point.length >= nearest.point.length) nearest = { point, kind, source };
  }
  return REMOTE_KINDS.test(nearest.kind) ? `${nearest.kind} ${nearest.source}` : undefined;
}

function presentMounts(): string {
  try {
    return readFileSync('/proc/self/mounts', 'utf8');
  } catch {
    return ''; // no Linux
  }
}

function isWithin(point: string, path: string): boolean {
  return point.startsWith('/') && (point === '/' || path === point || path.startsWith(`${point}/`));
}

/** Blanks and the like stand there as `\040`. */
function unescaped(word: string): string {
  return word.replace(/\\([0-7]{3})/g, (_all, octal: string) => String.fromCharCode(Number.parseInt(octal, 8)));
}
