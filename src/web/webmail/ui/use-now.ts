/** The present time, kept up to date. */
import { useEffect, useState } from 'preact/hooks';
import { limits } from '../limits.ts';

export function useNow(): number {
  const [, render] = useState({});
  useEffect(() => {
    const timer = setInterval(() => render({}), limits.clockTickMs);
    return () => clearInterval(timer);
  }, []);
  return Date.now();
}
