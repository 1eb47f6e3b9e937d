/** The machine's clock for pulses, heartbeats and watchdogs: its timers do not keep the process alive. */

import type { Clock } from '../../base/clock.ts';
import { processTimeoutScale } from './timeout-scale.ts';

export const backgroundClock: Clock = {
  monotonicMs: () => Number(process.hrtime.bigint() / 1000n) / 1000,
  wallMs: () => Date.now(),
  timeoutScale: processTimeoutScale,
  after: (delayMs, fire) => {
    const timer = setTimeout(fire, delayMs).unref();
    return () => clearTimeout(timer);
  },
};
