/** Formats a progress line: `1200 of 20000 messages, 350 a second, 54 s left`. */
export function progressLine(done: number, total: number, elapsedMs: number, what = 'messages'): string {
  const perSecond = elapsedMs > 0 ? (done * 1000) / elapsedMs : 0;
  const left = perSecond > 0 ? `, ${Math.round(perSecond)} a second, ${duration((total - done) / perSecond)} left` : '';
  return `${done} of ${total} ${what}${done < total ? left : ''}`;
}

function duration(seconds: number): string {
  if (seconds < 90) return `${Math.ceil(seconds)} s`;
  const minutes = Math.ceil(seconds / 60);
  return minutes < 90 ? `${minutes} min` : `${(minutes / 60).toFixed(1)} h`;
}
