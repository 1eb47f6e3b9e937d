/** Single-key shortcuts. They can be turned off, because speech input triggers them by accident (WCAG 2.1.4). */
import { useLayoutEffect } from 'preact/hooks';
import { isSignedIn } from '../client/transport.ts';

const STORAGE_KEY = 'holdfast-shortcuts';
/** Keys that are pressed in these elements belong to them. */
const OWN_KEYS = 'input:not([type=checkbox]), textarea, select, dialog, [role=dialog], [popover], [data-own-keys]';

export function hasShortcuts(): boolean {
  return localStorage.getItem(STORAGE_KEY) !== 'off';
}

export function enableShortcuts(isOn: boolean): void {
  localStorage.setItem(STORAGE_KEY, isOn ? 'on' : 'off');
}

/** Handlers by `KeyboardEvent.key`, active while the component is mounted. */
export function useShortcuts(handlers: Readonly<Record<string, (() => void) | undefined>>): void {
  useLayoutEffect(() => {
    const onKey = (event: KeyboardEvent): void => {
      const { key, target } = event;
      const hasModifier = (event.ctrlKey || event.metaKey || event.altKey) && !event.getModifierState('AltGraph');
      if (!handlers[key] || hasModifier || event.defaultPrevented || !isSignedIn.value) return;
      if (target instanceof HTMLElement && (target.isContentEditable || target.closest(OWN_KEYS))) return;
      if (document.querySelector(':modal') || (key.length === 1 && !hasShortcuts())) return;
      event.preventDefault();
      // A held Delete key would remove one conversation after another, and only the last can be undone.
      if (!event.repeat || key === 'j' || key === 'k') handlers[key]();
    };
    addEventListener('keydown', onKey);
    return () => removeEventListener('keydown', onKey);
  });
}
