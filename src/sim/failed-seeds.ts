/**
 * Every seed that has ever failed: `npm run sim -- --failed`. A change of the cluster gives a seed another story, but
 * its world and its plan of faults stay. What a seed found is also told by a scenario, which does not change.
 */
export const failedSeeds: readonly number[] = [
  887, 666_491, 668_286, 777_006, 777_260, 888_475, 5_005_028, 7_000_051, 7_000_076,
];
