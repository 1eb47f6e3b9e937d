/** The building blocks of method schemas (method.ts). */
import * as v from 'valibot';

export const count = v.pipe(v.number(), v.safeInteger(), v.minValue(0));
export const text = (maxCharacters: number) => v.pipe(v.string(), v.maxLength(maxCharacters));
export const matching = (pattern: RegExp) => v.pipe(v.string(), v.regex(pattern));
export const list = <S extends v.GenericSchema>(item: S, most: number) => v.pipe(v.array(item), v.maxLength(most));
/** For data that is only displayed, and grows with each version. Its type says which fields may be missing. */
export const unchecked = <T>() => v.custom<T>(() => true);
export const mailAddress = text(1_024);
