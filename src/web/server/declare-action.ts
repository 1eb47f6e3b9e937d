/** Declares a JSON action of the users' page: the schema of its input, and what it does with its parts `P`. */
import * as v from 'valibot';
import type { Checked } from '../../base/wire/method.ts';

export interface Action<P, I, O> {
  readonly input: v.GenericSchema;
  run(this: void, parts: P, input: I): Promise<O>;
}

export const declaring =
  <P>() =>
  <E extends v.ObjectEntries, O>(
    entries: E,
    run: (parts: P, input: Checked<v.StrictObjectSchema<E, undefined>>) => Promise<O>,
  ): Action<P, Checked<v.StrictObjectSchema<E, undefined>>, O> => ({ input: v.strictObject(entries), run });
