/** Whether anybody can see the page: one in another tab, or in a window that is put away, asks the host for nothing. */
import { useLayoutEffect, useState } from 'preact/hooks';

export function useIsSeen(): boolean {
  const [isSeen, setIsSeen] = useState(isSeenNow);
  useLayoutEffect(() => {
    const read = (): void => setIsSeen(isSeenNow());
    document.addEventListener('visibilitychange', read);
    return () => document.removeEventListener('visibilitychange', read);
  }, []);
  return isSeen;
}

function isSeenNow(): boolean {
  return document.visibilityState === 'visible';
}
