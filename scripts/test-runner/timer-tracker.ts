/** Remembers which test file has set each pending timer, so that a leaked timer can be traced to its file. */
import { createHook } from 'node:async_hooks';

export class TimerTracker {
  readonly #pending = new Map<number, { readonly file: string; readonly timer: NodeJS.Timeout }>();

  constructor(currentFile: () => string) {
    createHook({
      init: (id, type, _trigger, timer) => {
        if (type === 'Timeout') this.#pending.set(id, { file: currentFile(), timer: timer as NodeJS.Timeout });
      },
      destroy: (id) => this.#pending.delete(id),
      trackPromises: false,
    }).enable();
  }

  /** The files whose timers keep the process alive. */
  files(): readonly string[] {
    return [...new Set([...this.#pending.values()].filter(({ timer }) => timer.hasRef()).map(({ file }) => file))];
  }
}
