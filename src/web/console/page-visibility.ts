/** Tracks whether the page is visible. A page in a background tab or a minimised window sends no requests. */
import { useLayoutEffect, useState } from 'preact/hooks';

export function useIsVisible(): boolean {
  const [isSeen, setIsSeen] = useState(isVisibleNow);
  useLayoutEffect(() => {
    const read = (): void => setIsSeen(isVisibleNow());
    document.addEventListener('visibilitychange', read);
    return () => document.removeEventListener('visibilitychange', read);
  }, []);
  return isSeen;
}

function isVisibleNow(): boolean {
  return document.visibilityState === 'visible';
}
