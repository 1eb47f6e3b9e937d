/**
 * The real mail programs that tests talk to Holdfast with, and a network file system. On a Debian where we are root
 * they are installed; elsewhere their tests are skipped and the summary names them, and where CI=true a missing one is
 * a failure, so that a green run there never means "was not tried".
 */
import { spawnSync } from 'node:child_process';
import { accessSync, constants } from 'node:fs';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { aptInstall, canUseApt } from './bootstrap.mjs';
import { runChild } from './child.ts';

const INSTALLATION_LIMIT_MS = 10 * 60_000;

interface TestProgram {
  readonly command: string;
  readonly debianPackages: readonly string[];
  /** A Perl module without which the program cannot do what the tests ask of it. */
  readonly perlModule?: string;
}

const testPrograms: readonly TestProgram[] = [
  { command: 'chromium', debianPackages: ['chromium'] },
  { command: 'curl', debianPackages: ['curl'] },
  { command: 'mutt', debianPackages: ['mutt'] },
  { command: 'mbsync', debianPackages: ['isync'] },
  { command: 'sshfs', debianPackages: ['sshfs', 'openssh-sftp-server'] },
  { command: 'swaks', debianPackages: ['swaks', 'libnet-ssleay-perl'], perlModule: 'Net::SSLeay' },
  { command: 'slapd', debianPackages: ['slapd', 'ldap-utils'] },
  { command: 'postfix', debianPackages: ['postfix'] },
  { command: 'dovecot', debianPackages: ['dovecot-imapd', 'dovecot-lmtpd'] },
  { command: 'zsh', debianPackages: ['zsh'] },
  { command: 'fish', debianPackages: ['fish'] },
  { command: 'gcc', debianPackages: ['gcc', 'libc6-dev'] },
];

/** Whether a program of that name is on the PATH, or among the servers, which not everybody has on it. */
export function hasProgram(command: string): boolean {
  return [...(process.env['PATH'] ?? '').split(delimiter), '/usr/sbin'].some((folder) => {
    try {
      accessSync(join(folder, command), constants.X_OK);
      return true;
    } catch {
      return false;
    }
  });
}

function isUsable({ command, perlModule }: TestProgram): boolean {
  if (!hasProgram(command)) return false;
  return perlModule === undefined || spawnSync('perl', [`-M${perlModule}`, '-e', '1']).status === 0;
}

const missingPrograms = (): readonly TestProgram[] => testPrograms.filter((program) => !isUsable(program));

export function missingTestPrograms(): readonly string[] {
  return missingPrograms().map((program) => program.command);
}

/** Brings what is missing where that is possible. */
export function provideTestPrograms(): void {
  const wanted = missingPrograms().flatMap((program) => program.debianPackages);
  if (wanted.length > 0 && canUseApt() && !aptInstall(wanted)) console.error('apt-get failed.');
}

/** The same beside other work, in a process of its own. Resolves also when it failed. */
export async function provideMeanwhile(): Promise<void> {
  const [file, limitMs] = [fileURLToPath(import.meta.url), INSTALLATION_LIMIT_MS];
  await runChild(process.execPath, [file], { capture: false, limitMs });
}

if (import.meta.main) provideTestPrograms();
