/** Tells a scrolling list with rows of one height which of them to render. */
import type { RefObject } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';

export type Scroller = RefObject<HTMLDivElement | null>;

/** The rows that each key moves by. */
export const keySteps: Readonly<Record<string, number>> = {
  ArrowDown: 1,
  ArrowUp: -1,
  PageDown: 10,
  PageUp: -10,
  End: Infinity,
  Home: -Infinity,
};

export function remToPx(rem: number): number {
  return Math.round(rem * Number.parseFloat(getComputedStyle(document.documentElement).fontSize));
}

/** Rendered above and below the visible rows, so that slow scrolling shows no gap. */
const EXTRA_ROWS = 5;

/** `firstIndex` is that of the first visible row. */
export function useVirtualizer(scroller: Scroller, count: number, rowPx: number) {
  const [view, setView] = useState({ first: 0, end: 0 });
  const measure = (): void => {
    const { scrollTop = 0, clientHeight = 0 } = scroller.current ?? {};
    const top = Math.max(0, scrollTop);
    const [first, end] = [Math.floor(top / rowPx), Math.ceil((top + clientHeight) / rowPx)];
    setView((now) => (now.first === first && now.end === end ? now : { first, end }));
  };
  useLayoutEffect(() => {
    const element = scroller.current!;
    const observer = new ResizeObserver(measure);
    observer.observe(element);
    element.addEventListener('scroll', measure, { passive: true });
    measure();
    return () => {
      observer.disconnect();
      element.removeEventListener('scroll', measure);
    };
  }, []);
  const firstIndex = Math.max(0, Math.min(view.first, count - 1));
  const [from, to] = [Math.max(0, firstIndex - EXTRA_ROWS), Math.min(count, view.end + EXTRA_ROWS)];
  const items = Array.from({ length: to - from }, (_, at) => ({ index: from + at, start: (from + at) * rowPx }));
  return { items, firstIndex };
}

/** Scrolls as little as it takes. */
export function revealRow(element: HTMLElement, index: number, rowPx: number): void {
  const least = (index + 1) * rowPx - element.clientHeight;
  element.scrollTop = Math.min(index * rowPx, Math.max(least, element.scrollTop));
}
