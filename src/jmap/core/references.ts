/** Resolves references to the results of earlier calls (RFC 8620 3.7), within a bound on their work and size. */
import * as v from 'valibot';
import { invalidArguments, MethodError } from './errors.ts';
import { isObject, type JsonObject, ownValue, pointerTokens } from './json.ts';
import { coreLimits, jmapLimits } from './limits.ts';
import type { Invocation } from './protocol.ts';

const referenceSchema = v.object({
  resultOf: v.string(),
  name: v.string(),
  path: v.pipe(v.string(), v.maxLength(1_024)),
});

/** The arguments that are references, by their name without `#`. */
export function referencesIn(args: JsonObject): [string, unknown][] {
  return Object.keys(args)
    .filter((key) => key.startsWith('#'))
    .map((key) => [key.slice(1), args[key]]);
}

export function refersTo(args: JsonObject, callId: string): boolean {
  return referencesIn(args).some(([, reference]) => isObject(reference) && reference['resultOf'] === callId);
}

/** The resolved arguments only. MethodError('invalidResultReference' | 'invalidArguments' | 'requestTooLarge') */
export function resolveReferences(args: JsonObject, responses: readonly Invocation[]): JsonObject {
  const budget = { steps: jmapLimits.referenceSteps };
  let sizeBytes = 0;
  const resolved = referencesIn(args).map(([name, reference]) => {
    if (Object.hasOwn(args, name))
      throw invalidArguments('Cannot run the method: an argument is given both as a value and as a reference.');
    if (!v.is(referenceSchema, reference)) throw unresolved('it needs resultOf, name and path');
    const response = responses.find(([, , callId]) => callId === reference.resultOf);
    if (response?.[0] !== reference.name) throw unresolved('no earlier response has this id and name');
    const [root, ...tokens] = pointerTokens(reference.path) ?? [];
    if (root !== '') throw unresolved('its path is no JSON pointer');
    const value = follow(response[1], tokens, budget);
    sizeBytes += JSON.stringify(value).length;
    if (sizeBytes > coreLimits.maxSizeRequest) throw tooLarge();
    return [name, value];
  });
  return Object.fromEntries(resolved);
}

function follow(root: unknown, tokens: readonly string[], budget: { steps: number }): unknown {
  let values = [root];
  let isMapped = false;
  for (const token of tokens) {
    values = values.flatMap((value): unknown[] => {
      const isWildcard = token === '*' && Array.isArray(value);
      isMapped ||= isWildcard;
      budget.steps -= isWildcard ? value.length + 1 : 1;
      if (budget.steps < 0) throw tooLarge();
      return isWildcard ? value : [childOf(value, token)];
    });
  }
  return isMapped ? values.flat() : values[0];
}

function childOf(value: unknown, token: string): unknown {
  const isIndex = Array.isArray(value) && /^(0|[1-9]\d*)$/.test(token);
  const child: unknown = isIndex ? value[Number(token)] : isObject(value) ? ownValue(value, token) : undefined;
  if (child === undefined) throw unresolved('its path leads to no value');
  return child;
}

function unresolved(reason: string): MethodError {
  return new MethodError('invalidResultReference', `Cannot resolve a result reference: ${reason}.`);
}

function tooLarge(): MethodError {
  return new MethodError(
    'requestTooLarge',
    'Cannot resolve the result references: they select too much. Split the request.',
  );
}
