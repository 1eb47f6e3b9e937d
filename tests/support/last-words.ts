/**
 * What the hosts of a demo wrote last into their logs. A system test that waits in vain ends with it: the folder is
 * gone by the time somebody reads of the failure, and the same cut may not come again for a hundred runs.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const LINES_OF_HOST = 40;
const LONGEST_LINE = 400;
/** A minute of these would leave no room for anything else. */
const ROUTINE = /"msg":"(message|command)"}$/;

/** Of every host, oldest line first. */
export function lastWords(folder: string): string {
  const hosts = readdirSync(folder).filter((name) => existsSync(logOf(folder, name)));
  return lastWordsIn(hosts, (host) => logOf(folder, host));
}

/** The same of logs that lie elsewhere. */
export function lastWordsIn(hosts: readonly string[], pathOf: (host: string) => string): string {
  return hosts.map((host) => `--- ${host}\n${lastLines(pathOf(host))}`).join('\n');
}

function logOf(folder: string, host: string): string {
  return join(folder, host, 'log', 'host.log');
}

function lastLines(path: string): string {
  const lines = readFileSync(path, 'utf8').trimEnd().split('\n');
  const told = lines.filter((line) => !ROUTINE.test(line)).slice(-LINES_OF_HOST);
  return told.map((line) => line.slice(0, LONGEST_LINE)).join('\n');
}
