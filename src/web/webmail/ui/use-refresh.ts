/** Keeps data current that another device, a delegate or an administrator may change. */
import { useLayoutEffect } from 'preact/hooks';
import type { PageType } from '../../../jmap/page-types.ts';
import { pushedStates } from '../client/accounts.ts';

/** Loads at once, and after each change while the component is mounted. A failed load is repeated later. */
export function useRefresh(type: PageType, load: () => Promise<void>): void {
  useLayoutEffect(() => pushedStates.keepCurrent(type, load), []);
}
