/**
 * How many places the crash tests try. They stop a machine at every step, fail every call and turn every bit over: a
 * quarter of an hour of two cores. CI tries one place in seven, always the same ones and always the first
 * and the last; `npm test -- crash-every` tries them all, and HOLDFAST_CRASH=45 one in 45.
 */
const asked = process.env['HOLDFAST_CRASH'] ?? '7';

/** Odd, so that a walk over bits in such steps meets all eight of a byte. */
export const SAMPLE_STEP = asked === 'every' ? 1 : Number(asked);
if (SAMPLE_STEP % 2 !== 1) throw new Error(`HOLDFAST_CRASH takes "every" or an odd number, not ${asked}`);

export function sampleOf<T>(places: readonly T[]): readonly T[] {
  return places.filter((_place, index) => index % SAMPLE_STEP === 0 || index === places.length - 1);
}

/** Of `whole` things that all places bring, those that a sample brings at the least. */
export function leastOf(whole: number): number {
  return SAMPLE_STEP === 1 ? whole : Math.floor(whole / SAMPLE_STEP / 2);
}
