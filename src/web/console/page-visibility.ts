/** Whether anybody can see the page: one in another tab, or in a window that is put away, asks the host for nothing. */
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
