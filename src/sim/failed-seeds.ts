/**
 * Every seed that has ever failed: `npm run sim -- --failed`. A change of the product gives a seed a different history,
 * but its cluster and its fault plan stay the same. Each finding is also covered by a scenario, which does not change.
 */
export const failedSeeds: readonly number[] = [
  887, 666_491, 668_286, 777_006, 777_260, 888_475, 5_005_028, 7_000_051, 7_000_076, 8_000_362, 8_000_442, 8_001_491,
  8_004_316, 8_006_135, 8_006_839, 8_007_603, 8_007_747, 8_200_108, 8_202_489, 8_204_807, 8_206_771, 8_401_025,
  8_500_537, 8_501_766, 8_600_214, 8_803_802, 8_804_857, 8_807_616, 8_900_142, 9_000_002, 9_000_089, 9_000_289,
  9_104_800, 9_105_223, 9_203_440, 9_207_365, 9_304_962, 9_305_667, 9_403_761, 9_404_075, 9_404_659, 9_510_050,
  9_513_055, 9_520_123, 9_520_355, 9_601_585, 9_601_683, 9_601_971, 9_602_159, 9_602_716, 9_623_908,
];

/** Seeds that failed with the register in etcd. Those above run on votes, whatever they would draw. */
export const failedOnEtcd: readonly number[] = [
  9_610_014, 9_610_021, 9_610_036, 9_610_058, 9_610_061, 9_610_068, 9_624_447,
];

/** Failed seeds that run with the register and the archive that they draw. */
export const failedAsDrawn: readonly number[] = [
  12, 91, 96, 134, 173, 612, 681, 809, 1_054, 1_154, 540_032, 540_107, 540_110, 540_137, 540_199, 9_710_008, 10_540_119,
  10_540_656, 10_540_686, 10_540_880, 10_541_027, 10_542_108, 11_000_383, 11_000_697, 11_000_860, 11_001_341,
  11_002_175, 13_000_087, 14_000_844, 17_000_686, 17_000_719, 20_002_170, 20_002_913, 21_000_234, 21_000_537,
  22_100_040, 22_100_181, 22_100_746, 23_100_268, 24_000_195, 24_000_966, 24_001_787, 25_000_834, 26_000_122,
];

/** Seeds that failed with JMAP clients. Those above run without any, whatever they would draw. */
export const failedWithJmap: readonly number[] = [27_000_164, 27_000_303, 27_000_867];

const failedWithoutKeeper = [...failedSeeds, ...failedOnEtcd, ...failedAsDrawn, ...failedWithJmap];

/** Seeds that failed with a keeper. Those above run without one, whatever they would draw. */
const failedWithKeeper: readonly number[] = [30_002_190, 30_002_339, 30_004_030, 30_004_341];

const failedWithoutSlowHosts = [...failedWithoutKeeper, ...failedWithKeeper];
/** Seeds that failed with slow hosts. Those above run without any, whatever they would draw. */
const failedWithSlowHosts: readonly number[] = [
  147, 30_003_678, 30_004_097, 30_004_293, 34_000_048, 36_000_279, 39_004_134, 39_004_409, 39_007_166, 39_008_421,
  39_009_800, 39_009_848, 39_010_384, 39_010_922, 39_011_096,
];

const failedWithoutMaintenance = [...failedWithoutSlowHosts, ...failedWithSlowHosts];
/** Seeds that failed with node maintenance. Those above run without it. */
const failedWithMaintenance: readonly number[] = [1_004_053];

const failedWithoutWorldUpdates = [...failedWithoutMaintenance, ...failedWithMaintenance];
/** Seeds whose fixed world may have an upgrade. Those above have none there. */
const failedWithWorldUpdates: readonly number[] = [39_013_123, 39_013_278, 39_013_698, 39_013_899];

const failedWithoutSpreading = [...failedWithoutWorldUpdates, ...failedWithWorldUpdates];
/** Seeds that may draw a world with spread addresses. Those above never do. */
const failedWithSpreading: readonly number[] = [];

const failedWithoutReplacements = [...failedWithoutSpreading, ...failedWithSpreading];
/** Seeds that may draw a world in which nodes are replaced. Those above never do, so a new seed belongs here. */
const failedWithReplacements: readonly number[] = [
  41_001_120, 46_000_585, 46_000_799, 47_002_437, 48_000_757, 49_000_436, 49_000_865, 49_001_421, 49_003_256,
  49_003_403, 49_005_462, 49_005_773, 49_005_977, 49_008_635, 49_010_353,
];

export const everyFailedSeed: readonly number[] = [...failedWithoutReplacements, ...failedWithReplacements];

export function hasFailedWithoutReplacements(seed: number): boolean {
  return failedWithoutReplacements.includes(seed);
}

export function hasFailedWithoutKeeper(seed: number): boolean {
  return failedWithoutKeeper.includes(seed);
}

export function hasFailedWithoutSlowHosts(seed: number): boolean {
  return failedWithoutSlowHosts.includes(seed);
}

export function hasFailedWithoutMaintenance(seed: number): boolean {
  return failedWithoutMaintenance.includes(seed);
}

export function hasFailedWithoutSpreading(seed: number): boolean {
  return failedWithoutSpreading.includes(seed);
}

export function hasFailedWithoutWorldUpdates(seed: number): boolean {
  return failedWithoutWorldUpdates.includes(seed);
}
