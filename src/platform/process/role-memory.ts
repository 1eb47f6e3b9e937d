/**
 * The memory settings of a host's processes, which V8 and glibc read only at startup. A host runs several processes, so
 * each is kept small. But the first use of new memory costs 0.6 ms for 256 KiB, far more than a copy, so memory that is
 * reused is kept. Huge pages (`glibc.malloc.hugetlb`) would make new memory cheaper, but the first touch of one blocks
 * the serving thread for up to 25 ms in a virtual machine.
 */
import { MIB } from '../../base/units.ts';

export interface RoleMemory {
  /** V8's semi-space size: how much it allocates before it collects new objects. */
  readonly youngMib: number;
  /** If true, V8 collects and compacts old objects early, at the cost of speed. */
  readonly prefersSize?: boolean;
  /** malloc's mmap threshold. A larger block is newly mapped each time, and returned to the system when it is freed. */
  readonly blockMib: number;
  /** How much free memory malloc keeps at the end of an arena. */
  readonly keptMib: number;
}

const USUAL: RoleMemory = { youngMib: 4, blockMib: 2, keptMib: 8 };

export const roleMemory = {
  usual: USUAL,
  /** No mail passes through the service, nor through a share's process. bin/holdfast has the same figures. */
  service: { youngMib: 1, blockMib: 1, keptMib: 1, prefersSize: true },
  /**
   * With a smaller young generation, V8 copies each waiting message's objects twice: a seventh of a busy hub's work.
   */
  hub: { ...USUAL, youngMib: 16 },
  /**
   * The 19 MiB of a password check are newly mapped, although it then takes a fifth longer. In an arena they would stay
   * resident, and sockets would move into them.
   */
  access: USUAL,
} as const;

/**
 * Where speed matters, V8 runs no full collection before the heap reaches 32 MiB, or 64 with its buffers. Otherwise it
 * would run three a second while messages of 50 KB arrive. In a service, half of those 32 MiB would be garbage.
 */
export function nodeOptionsFor({ youngMib, prefersSize }: RoleMemory): string[] {
  const oldObjects = prefersSize === true ? '--optimize-for-size' : '--initial-old-space-size=32';
  return [`--max-semi-space-size=${youngMib}`, oldObjects, '--v8-pool-size=1'];
}

/** For glibc: two arenas instead of one for each thread, and fixed thresholds. */
export function mallocEnvironmentFor({ blockMib, keptMib }: RoleMemory): Record<string, string> {
  return {
    MALLOC_ARENA_MAX: '2',
    MALLOC_TRIM_THRESHOLD_: String(keptMib * MIB),
    MALLOC_MMAP_THRESHOLD_: String(blockMib * MIB),
  };
}
