/** The access processes of a host, and the folder through which they share their state. */
import { messageOf } from '../../base/problem.ts';
import { MEMORY_FOLDER, SharedFolder, siblingEnvironment } from '../../platform/shared/shared-folder.ts';
import { FrontEndProcess, type FrontEndProcessOptions } from './front-end-process.ts';

interface AccessProcessesOptions extends Pick<FrontEndProcessOptions, 'dataFolder' | 'clock' | 'logger'> {
  readonly count: number;
}

export class AccessProcesses {
  /** The first also serves the console, and sends alerts. */
  readonly all: readonly FrontEndProcess[];
  readonly #options: AccessProcessesOptions;
  #folder: SharedFolder | undefined;

  constructor(options: AccessProcessesOptions) {
    this.#options = options;
    this.#folder = options.count > 1 ? this.#createFolder() : undefined;
    const common = { ...options, role: 'access' } as const;
    const sibling = (index: number) =>
      new FrontEndProcess({
        ...common,
        logger: options.logger.child({ accessProcess: index + 1 }),
        environment: () => this.#environmentOf(index),
        onEnded: () => this.#folder?.clear(index),
      });
    this.all =
      this.#folder === undefined
        ? [new FrontEndProcess(common)]
        : Array.from({ length: options.count }, (_, index) => sibling(index));
  }

  /** Call it after the processes have stopped. */
  close(): void {
    this.#folder?.remove();
  }

  #environmentOf(index: number): Record<string, string> {
    const replacement = this.#folder?.isIntact === false ? this.#createFolder() : undefined;
    if (replacement !== undefined) {
      // The others still use the deleted files, which a new process cannot open.
      for (const { process } of this.all) process.kill();
      this.#folder = replacement;
    }
    return this.#folder === undefined ? {} : siblingEnvironment(this.#folder.placeOf(index));
  }

  #createFolder(): SharedFolder | undefined {
    const { dataFolder, count, logger } = this.#options;
    try {
      return new SharedFolder(dataFolder, count);
    } catch (error) {
      logger.warn({ reason: messageOf(error) }, `cannot run several access processes: make ${MEMORY_FOLDER} writable`);
      return undefined;
    }
  }
}
