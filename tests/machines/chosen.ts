/** HOLDFAST_FAULTS chooses single faults by words in their names; commas part several choices. */
const choices = (process.env['HOLDFAST_FAULTS'] ?? '').split(',');

/** HOLDFAST_TIMED=no: only what is lost counts, and no seconds. So the speed of the machine fails no test. */
export const IS_TIMED = process.env['HOLDFAST_TIMED'] !== 'no';

export function isChosen({ name }: { readonly name: string }): boolean {
  return choices.some((words) => name.includes(words));
}
