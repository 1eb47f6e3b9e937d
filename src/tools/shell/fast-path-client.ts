/** The shell's side of the fast path (fast-path-protocol.ts). It imports almost nothing, so that it starts quickly. */
import { existsSync, readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { dirname, join } from 'node:path';
import { isatty } from 'node:tty';
import { outcomeUnknown } from '../../admin/admin-protocol.ts';
import type { AdminResponse } from '../../admin/registry.ts';
import { unreachable } from '../../base/assert.ts';
import { clusterFiles, hostFiles } from '../../platform/config/cluster-files.ts';
import { nearestDataFolder } from '../../platform/config/default-data-folder.ts';
import {
  type FastPathOutput,
  type FastPathRequest,
  fastPathLimits,
  fastPathSocket,
  type Greeting,
  ownBuild,
  splitLines,
} from './fast-path-protocol.ts';
import { formatResponse } from './format.ts';
import { loginName } from './login-name.ts';

export interface FastPathStreams {
  readonly out: (text: string) => void;
  readonly error: (text: string) => void;
}

/** Tests override these facts about the calling process. */
interface Caller {
  readonly build: string | undefined;
  readonly isAtTerminal: boolean;
}

/** Returns the exit code, or undefined if no local service took the command. Problem('OutcomeUnknown') */
export async function runOnFastPath(
  words: readonly string[],
  streams: FastPathStreams,
  { build, isAtTerminal }: Caller = { build: ownBuild, isAtTerminal: isatty(0) && isatty(2) },
): Promise<0 | 1 | undefined> {
  if (build === undefined || process.env['NODE_DEBUG'] !== undefined) return undefined;
  const data = dataIn(words);
  const { token, hosts } = findServices(data ?? nearestDataFolder()) ?? { hosts: [] };
  if (token === undefined) return undefined;
  const typed = { words, data: data ?? null, token, isAtTerminal, user: loginName() };
  for (const path of hosts.flatMap((host) => fastPathSocket(host) ?? [])) {
    const ending = await new FastPathCall(typed, build, streams).run(path);
    if (ending !== 'nobody') return ending;
  }
  return undefined;
}

/** Recognises the usual spellings of --data. The service parses the words fully, and declines if it disagrees. */
function dataIn(words: readonly string[]): string | undefined {
  for (const [index, word] of words.entries()) {
    const named = /^--?data(?:[:=](.*))?$/is.exec(word);
    if (named !== null) return named[1] || words[index + 1];
  }
  return undefined;
}

/** Like `findCluster`, accepts a host's data folder or the folder in which a cluster was formed. */
function findServices(folder: string): { readonly token: string; readonly hosts: readonly string[] } | undefined {
  try {
    const isHost = existsSync(hostFiles.config(folder));
    const home = isHost && !existsSync(clusterFiles.administrator(folder)) ? dirname(folder) : folder;
    const token = readFileSync(clusterFiles.token(home), 'utf8').trim();
    if (isHost) return { token, hosts: [folder] };
    const { hosts } = JSON.parse(readFileSync(clusterFiles.marker(folder), 'utf8')) as { hosts: readonly string[] };
    return { token, hosts: hosts.map((host) => join(folder, host)) };
  } catch {
    return undefined; // the normal path reports what is missing or wrong
  }
}

/** 'nobody': no service listens there, or it exited before it began the command. */
type Ending = 0 | 1 | undefined | 'nobody';

class FastPathCall {
  readonly #request: FastPathRequest;
  readonly #build: string;
  readonly #streams: FastPathStreams;
  readonly #ended = Promise.withResolvers<Ending>();
  /** The command's name, once the request has been sent. */
  #command: string | undefined;
  #hasBegun = false;
  #layout: Extract<FastPathOutput, { type: 'answer' }> | undefined;
  #silenceTimer: NodeJS.Timeout | undefined;
  #commandTimer: NodeJS.Timeout | undefined;

  constructor(typed: FastPathRequest, build: string, streams: FastPathStreams) {
    this.#request = typed;
    this.#build = build;
    this.#streams = streams;
  }

  async run(path: string): Promise<Ending> {
    const socket = connect(path);
    let silenceMs: number = fastPathLimits.silenceMs;
    const split = splitLines((line) => {
      if (line === '') return;
      if (this.#command !== undefined) return this.#receive(line);
      const greeting = JSON.parse(line) as Greeting;
      if (greeting.build !== this.#build) return this.#ended.resolve(undefined);
      silenceMs = greeting.silenceMs ?? silenceMs;
      this.#command = this.#request.words[0] ?? '';
      socket.write(`${JSON.stringify(this.#request)}\n`);
    });
    this.#waitFor(fastPathLimits.greetingMs);
    socket.on('data', (chunk: Buffer) => {
      split(chunk);
      this.#waitFor(silenceMs);
    });
    socket.on('error', () => socket.destroy());
    socket.on('close', () => (this.#hasBegun ? this.#giveUp() : this.#ended.resolve('nobody')));
    try {
      return await this.#ended.promise;
    } finally {
      clearTimeout(this.#silenceTimer);
      clearTimeout(this.#commandTimer);
      socket.destroy();
    }
  }

  #waitFor(limitMs: number): void {
    clearTimeout(this.#silenceTimer);
    this.#silenceTimer = setTimeout(() => this.#giveUp(), limitMs);
  }

  /** Once the request is sent the outcome is unknown: a stopped service may still read it when it continues. */
  #giveUp(): void {
    if (this.#command === undefined) this.#ended.resolve('nobody');
    else this.#ended.reject(outcomeUnknown(this.#command, 'the service of this host'));
  }

  #receive(line: string): void {
    if (this.#layout !== undefined) {
      const { format } = this.#layout;
      this.#streams.out(formatResponse(this.#layout, JSON.parse(line) as AdminResponse, format));
      this.#layout = undefined;
      return;
    }
    const output = JSON.parse(line) as FastPathOutput;
    switch (output.type) {
      case 'out':
      case 'error':
        return this.#streams[output.type](output.text);
      case 'begins':
        this.#hasBegun = true;
        this.#command = output.command;
        this.#commandTimer = setTimeout(() => this.#giveUp(), output.withinMs);
        return;
      case 'answer':
        this.#layout = output;
        return;
      case 'ends':
        return this.#ended.resolve(output.code);
      case 'declines':
        return this.#ended.resolve(undefined);
      default:
        return unreachable(output);
    }
  }
}
