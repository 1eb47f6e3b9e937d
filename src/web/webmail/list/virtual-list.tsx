/** The scrolling list. It renders only the visible rows, and keeps them in place when rows above them change. */
import { useLayoutEffect, useRef } from 'preact/hooks';
import { t } from '../../parts/texts/mail.ts';
import type { Route } from '../ui/routes.ts';
import { keySteps, remToPx, type Scroller, useVirtualizer } from '../ui/use-virtualizer.ts';
import type { ListController } from './list-controller.ts';
import { ListRow } from './list-row.tsx';
import { type Page, rowShift } from './list-window.ts';
import { isSelected } from './selection.ts';

const ROW_PX = remToPx(5);

export function VirtualList({ controller, route }: { controller: ListController; route: Route }) {
  const { list, selection, cursorIndex } = controller;
  const { page } = list;
  const scroller = useRef<HTMLDivElement>(null);
  const virtualizer = useVirtualizer(scroller, page.total, ROW_PX);
  useViewport(scroller, controller, page);
  const items = virtualizer.getVirtualItems();
  const tabStop = items.some(({ index }) => index === cursorIndex) ? cursorIndex : virtualizer.range?.startIndex;
  const onKeyDown = (event: KeyboardEvent): void => {
    const distance = keySteps[event.key];
    if (distance === undefined || event.altKey || event.metaKey) return;
    event.preventDefault();
    controller.step(distance, event.shiftKey && Math.abs(distance) === 1);
  };
  // A row that is reached with Tab becomes the cursor. A click must not do that: it may end a range.
  const onKeyUp = ({ key }: KeyboardEvent): void => {
    if (key === 'Tab') controller.setCursor(page.rows[(tabStop ?? 0) - page.position]?.threadId);
  };
  return (
    <div class="rows" ref={scroller} data-selecting={controller.selectedCount > 0}>
      <ul
        aria-label={t.conversations}
        style={{ height: `${page.total * ROW_PX}px` }}
        onKeyDown={onKeyDown}
        onKeyUp={onKeyUp}
      >
        {items.map(({ index, start }) => {
          const row = page.rows[index - page.position];
          return (
            <li
              key={row?.threadId ?? index}
              class="mail-row"
              aria-posinset={index + 1}
              aria-setsize={page.total}
              style={{ top: `${start}px`, height: `${ROW_PX}px` }}
            >
              {row && (
                <ListRow
                  controller={controller}
                  route={route}
                  row={row}
                  index={index}
                  isSelected={isSelected(selection, row.threadId)}
                  tabIndex={index === tabStop ? 0 : -1}
                />
              )}
            </li>
          );
        })}
      </ul>
    </div>
  );
}

/** After each render: corrects the scroll position, reveals the cursor, and loads what is visible. */
function useViewport(scroller: Scroller, controller: ListController, page: Page): void {
  const previous = useRef(page);
  // Read before the list gets shorter, which would clamp it.
  const topBefore = scroller.current?.scrollTop ?? 0;
  useLayoutEffect(() => {
    const element = scroller.current!;
    const shift = topBefore > 0 ? rowShift(previous.current, page, Math.floor(topBefore / ROW_PX)) : 0;
    previous.current = page;
    if (shift !== 0) element.scrollTop = topBefore + shift * ROW_PX;
    if (controller.revealsCursor) {
      const index = Math.min(controller.cursorIndex, page.total - 1);
      const least = (index + 1) * ROW_PX - element.clientHeight;
      if (index >= 0) element.scrollTop = Math.min(index * ROW_PX, Math.max(least, element.scrollTop));
      const link = element.querySelector<HTMLElement>(`[aria-posinset="${index + 1}"] a`);
      link?.focus({ preventScroll: true });
      controller.revealsCursor = index >= 0 && link === null;
    }
    const top = Math.max(0, element.scrollTop);
    void controller.list.show(Math.floor(top / ROW_PX), Math.ceil((top + element.clientHeight) / ROW_PX));
  });
}
