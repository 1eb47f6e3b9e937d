/** The menu that a right click, a long press or the menu key opens. */
import { useLayoutEffect, useRef } from 'preact/hooks';
import { useObserved, Value } from '../client/observable.ts';
import { type MenuItem, MenuItems, moveFocus } from './controls.tsx';

interface Menu {
  readonly label: string;
  readonly items: readonly MenuItem[];
  readonly opener: HTMLElement;
  readonly x: number;
  readonly y: number;
}

const MARGIN_PX = 8;
const current = new Value<Menu | undefined>(undefined);
const close = (): void => current.set(undefined);

/** Without items, the browser shows its own menu. */
export function openContextMenu(event: MouseEvent, label: string, all: readonly (MenuItem | false)[]): void {
  const items = all.filter((item) => item !== false);
  if (items.length === 0) return;
  event.preventDefault();
  current.set({ label, items, opener: event.currentTarget as HTMLElement, x: event.clientX, y: event.clientY });
}

export function ContextMenu() {
  const menu = useObserved(current).value;
  return menu ? <OpenMenu key={menu} menu={menu} /> : null;
}

function OpenMenu({ menu: { label, items, opener, x, y } }: { menu: Menu }) {
  const element = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    const menu = element.current!;
    menu.showPopover();
    const within = (wanted: number, room: number) => `${Math.max(MARGIN_PX, Math.min(wanted, room - MARGIN_PX))}px`;
    menu.style.left = within(x, innerWidth - menu.offsetWidth);
    menu.style.top = within(y, innerHeight - menu.offsetHeight);
    menu.querySelector('button')?.focus();
    opener.setAttribute('data-menu', '');
    // The browser would dismiss an automatic popover when the button that has opened it is released.
    const listening = new AbortController();
    const closeOutside = ({ target }: Event) => (target instanceof Node && menu.contains(target)) || close();
    for (const name of ['pointerdown', 'wheel', 'hashchange', 'resize'])
      addEventListener(name, closeOutside, { signal: listening.signal, capture: true });
    return () => {
      listening.abort();
      opener.removeAttribute('data-menu');
    };
  }, []);
  const leave = (): void => {
    close();
    opener.focus({ preventScroll: true });
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    if (event.key !== 'Escape' && event.key !== 'Tab') return moveFocus(event);
    event.preventDefault();
    leave();
  };
  const choose = (item: MenuItem): void => {
    leave();
    item.onClick();
  };
  return (
    <aside aria-label={label}>
      <div
        ref={element}
        class="drop-down"
        popover="manual"
        role="menu"
        aria-label={label}
        onKeyDown={onKeyDown}
        onContextMenu={(event) => event.preventDefault()}
      >
        <MenuItems items={items} onChoose={choose} />
      </div>
    </aside>
  );
}
