/**
 * What a command warns of is a line of its progress, and a program that waits for the answer alone hears none: it would
 * take a part of a list for the whole. So these lines stand in the answer as well.
 */
import { adminLimits } from './limits.ts';
import type { AdminResponse } from './registry.ts';

const WARNING = /^(Warning|Not shown|Not used)\b/;

type Report = (line: string) => void;

/** `onProgress` hears every line all the same. */
export async function withWarnings(
  onProgress: Report,
  run: (report: Report) => Promise<AdminResponse>,
): Promise<AdminResponse> {
  const warnings: string[] = [];
  const response = await run((line) => {
    if (WARNING.test(line) && warnings.length < adminLimits.warningsInAnswer) warnings.push(line);
    onProgress(line);
  });
  return warnings.length === 0 ? response : { ...response, warnings };
}
