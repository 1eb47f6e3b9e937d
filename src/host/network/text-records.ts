/** Asks DNS for the texts at a name, within a bound that a person waits for. */
import { Resolver } from 'node:dns/promises';

const TIMEOUT_MS = 1_500;
const TRIES = 2;
const NOTHING = new Set(['ENODATA', 'ENOTFOUND']);

/** Undefined: DNS does not answer. */
export type TextLookup = (name: string) => Promise<readonly string[] | undefined>;

export function textLookup(
  dns: Pick<Resolver, 'resolveTxt'> = new Resolver({ timeout: TIMEOUT_MS, tries: TRIES }),
): TextLookup {
  return async (name) => {
    try {
      return (await dns.resolveTxt(name)).map((pieces) => pieces.join(''));
    } catch (error) {
      return error instanceof Error && 'code' in error && NOTHING.has(String(error.code)) ? [] : undefined;
    }
  };
}
