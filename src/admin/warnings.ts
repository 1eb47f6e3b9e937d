/**
 * Warnings are progress lines, which a program that only reads the response would miss: it would take a partial list
 * for the whole. So they are copied into the response.
 */
import { adminLimits } from './limits.ts';
import type { AdminResponse } from './registry.ts';

const WARNING = /^(Warning|Not shown|Not used)\b/;

type Report = (line: string) => void;

/** `onProgress` still receives every line. */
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
