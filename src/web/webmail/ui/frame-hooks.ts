/** The drawer and the window title, which mail, calendar and contacts have in common. */
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { useBackButton } from '../../parts/back-button.ts';
import { cacheOf } from '../client/accounts.ts';
import { ownAccountId, session } from '../client/jmap.ts';
import { useObserved } from '../client/observable.ts';

/** On a narrow screen the sidebar slides over the content. */
export function useDrawer() {
  const [isOpen, setIsOpen] = useState(false);
  const element = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    if (!isOpen) return undefined;
    const opener = document.activeElement as HTMLElement | null;
    element.current?.querySelector<HTMLElement>('a, input')?.focus();
    return () => opener?.focus();
  }, [isOpen]);
  useBackButton(isOpen, () => setIsOpen(false));
  const onKeyDown = (event: KeyboardEvent): void => {
    if (!isOpen || event.key !== 'Escape') return;
    event.stopPropagation();
    setIsOpen(false);
  };
  return { isOpen, setIsOpen, element, onKeyDown, close: () => setIsOpen(false) };
}

export function useTitle(title: string): void {
  const unread = useObserved(cacheOf(ownAccountId())).withRole('inbox')?.unreadEmails;
  useLayoutEffect(() => {
    const before = document.title;
    document.title = `${unread ? `(${unread}) ` : ''}${title} – ${session().username}`;
    return () => {
      document.title = before;
    };
  }, [title, unread]);
}
