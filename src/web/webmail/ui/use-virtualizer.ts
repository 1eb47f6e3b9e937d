/** Tells a scrolling list with rows of one height which of them to render. */
import { elementScroll, observeElementOffset, observeElementRect, Virtualizer } from '@tanstack/virtual-core';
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

export function useVirtualizer(scroller: Scroller, count: number, rowPx: number) {
  const [, render] = useState({});
  const [virtualizer] = useState(
    () =>
      new Virtualizer<HTMLDivElement, HTMLLIElement>({
        count,
        overscan: 5,
        estimateSize: () => rowPx,
        getScrollElement: () => scroller.current,
        scrollToFn: elementScroll,
        observeElementOffset,
        observeElementRect,
        onChange: () => render({}),
      }),
  );
  virtualizer.setOptions({ ...virtualizer.options, count });
  useLayoutEffect(() => virtualizer._didMount(), []);
  useLayoutEffect(() => virtualizer._willUpdate());
  return virtualizer;
}
