/** Planted bugs in how a host watches its copy: it hangs, the lease is renewed, and nobody is served. */
import type { Watchdog } from '../../base/watchdog.ts';
import { hangs } from '../seed-world.ts';
import { altered, type PlantedBug, type PortPlace } from './planted-bug.ts';

const REPORT_INTERVAL_MS = 100;

function withoutProbes(watchdog: Watchdog): Watchdog {
  return altered(watchdog, { probeWith: () => undefined });
}

function believesLastReport(watchdog: Watchdog, { clock }: PortPlace): Watchdog {
  const hear = (): void => {
    watchdog.heard();
    clock.after(REPORT_INTERVAL_MS, hear);
  };
  hear();
  return withoutProbes(watchdog);
}

const common = { ...hangs, breaks: 'L7', mode: 'sync', budgetSeeds: 20 } as const;

export const hangBugs: readonly PlantedBug[] = [
  {
    ...common,
    name: 'silent copy is believed',
    what: 'a host goes by the last report of its copy, so one that stands still never looks stalled',
    faults: ['copy stopped'],
    ports: { wrapWatchdog: believesLastReport },
  },
  {
    ...common,
    name: 'pulse stands for the disk',
    what: 'a copy whose process takes turns counts as well, and nobody probes its disk',
    faults: ['hung disk'],
    ports: { wrapWatchdog: withoutProbes },
  },
  {
    ...common,
    name: 'hung copy is only killed',
    what: 'a host ends a copy that hangs and waits for its end, which does not come while its disk is frozen',
    faults: ['disk frozen'],
    ports: { wrapWatchdog: (watchdog) => altered(watchdog, { stall: undefined }) },
  },
];
