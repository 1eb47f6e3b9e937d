/**
 * Keeps the focus in place for keyboard users. A browser drops it from a disabled button or a removed element, and the
 * user would have to start at the top of the page again.
 */
import type { ButtonHTMLAttributes, RefObject } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';

/** The element that had the focus when the address last changed, such as the link that was followed. */
let focusedAtNavigation: Element | null = null;
addEventListener('hashchange', () => {
  focusedAtNavigation = document.activeElement;
});

/** Whether the user has moved the focus to a control since the address last changed. */
export function hasUserMovedFocus(): boolean {
  const focused = document.activeElement;
  return focused !== focusedAtNavigation && focused instanceof HTMLElement && focused.tabIndex >= 0;
}

/** For an element with `tabIndex={-1}` that replaces the element that had the focus. */
export function useLostFocus<T extends HTMLElement>(isThere = true): RefObject<T | null> {
  const place = useRef<T>(null);
  // Not useEffect, which runs a frame later: a key that is pressed in between would begin at the top of the page.
  useLayoutEffect(() => {
    if (isThere && document.activeElement === document.body) place.current?.focus();
  }, [isThere]);
  return place;
}

/** Does nothing while `isBusy`, and keeps the focus. */
export function BusyButton({
  isBusy,
  onClick,
  ...rest
}: { isBusy: boolean; onClick?: () => void } & Omit<ButtonHTMLAttributes, 'onClick'>) {
  const press = (event: Event): void => {
    if (isBusy) event.preventDefault();
    else onClick?.();
  };
  return <button type="button" {...rest} aria-disabled={isBusy} onClick={press} />;
}
