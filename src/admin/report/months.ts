/** Calendar months in UTC, named as `2026-12`. The names sort in the order of time. */

export function monthOf(atMs: number): string {
  return new Date(atMs).toISOString().slice(0, 7);
}

/** `endMs` is the start of the next month. */
export function spanOf(month: string): { readonly startMs: number; readonly endMs: number } {
  const start = new Date(`${month}-01T00:00:00Z`);
  return { startMs: start.getTime(), endMs: Date.UTC(start.getUTCFullYear(), start.getUTCMonth() + 1) };
}

export function monthBefore(atMs: number): string {
  return monthOf(spanOf(monthOf(atMs)).startMs - 1);
}
