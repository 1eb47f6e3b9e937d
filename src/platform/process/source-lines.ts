/**
 * Maps stack traces of the built program to source lines when a trace is logged. Node's `--enable-source-maps` reads
 * every map at startup and parses them at the first error, even a caught one, which stalled a serving process and
 * permanently cost it 50 MB.
 */
import { readFileSync } from 'node:fs';
import { SourceMap, type SourceMapPayload } from 'node:module';
import { dirname, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { BoundedMap } from '../../base/bounded-map.ts';
import { errorCode } from '../../base/problem.ts';

/** Where the program lies. What a stranger has said may stand in a trace, and must not name a file to be read. */
const PROGRAM = new URL('./', import.meta.url);
/** At the end of a frame's line. Behind the last one of an error its fields may open. */
const PLACE = /(?<=[ (])(file:\/\/\/[^\s:]{1,4096}\/)([\w-]{1,255}\.js):(\d{1,9}):(\d{1,9})(?=\)?(?: \{)?$)/gm;
const MAX_KEPT_MAPS = 16;

export class SourceLines {
  readonly #folder: URL;
  /** An error that comes once comes again. Undefined: that file has none. */
  readonly #maps = new BoundedMap<string, SourceMap | undefined>(MAX_KEPT_MAPS);

  constructor(folder = PROGRAM) {
    this.#folder = folder;
  }

  /** What has no map stays as it is. */
  in(trace: string): string {
    return trace.replace(PLACE, (place, folder: string, name: string, line: string, column: string) => {
      if (folder !== this.#folder.href) return place;
      const path = fileURLToPath(new URL(name, this.#folder));
      const origin = this.#mapOf(path)?.findOrigin(Number(line), Number(column));
      if (origin === undefined || !('fileName' in origin)) return place;
      return `${resolve(dirname(path), origin.fileName)}:${origin.lineNumber}:${origin.columnNumber}`;
    });
  }

  #mapOf(path: string): SourceMap | undefined {
    if (!this.#maps.has(path)) this.#maps.set(path, readMap(`${path}.map`));
    return this.#maps.get(path);
  }
}

function readMap(path: string): SourceMap | undefined {
  try {
    return new SourceMap(JSON.parse(readFileSync(path, 'utf8')) as SourceMapPayload);
  } catch (error) {
    // The trace is of another error, which matters more: it is told as it is.
    if (errorCode(error) !== undefined || error instanceof SyntaxError) return undefined;
    throw error;
  }
}
