/**
 * Selects, moves and resizes with the pointer and the keyboard. Elements with `data-day` are drop targets, and
 * those with `data-hours` also have times. A change is only a preview until it is dropped or confirmed.
 */
import { Value } from '../client/observable.ts';
import { DAY_MINUTES, daysBetween, moveSpan, resizeSpan, type Span, spanAt, spanOfDays } from './dates.ts';
import { type CalendarEvent, mayEdit } from './events.ts';
import { calendarLimits as limits } from './limits.ts';

interface Preview extends Span {
  /** Absent while a new event is selected. */
  readonly event?: CalendarEvent;
  readonly by: 'pointer' | 'keys' | 'saving';
}

export const preview = new Value<Preview | undefined>(undefined);

interface Slot {
  readonly day: string;
  /** Undefined outside the hours. */
  readonly minutes: number | undefined;
}

type Move = (event: CalendarEvent, span: Span) => Promise<void>;

function slotAt({ clientX, clientY }: MouseEvent): Slot | undefined {
  const cell = document.elementsFromPoint(clientX, clientY).find((each) => each.matches('[data-day]'));
  if (cell === undefined) return undefined;
  const { top, height } = cell.getBoundingClientRect();
  const minutes = cell.matches('[data-hours]') ? ((clientY - top) / height) * DAY_MINUTES : undefined;
  return { day: cell.getAttribute('data-day')!, minutes };
}

const inSteps = (minutes: number, round = Math.round, step: number = limits.stepMinutes) =>
  round(minutes / step) * step;

/** The browser sends a click after a drag too. */
function ignoreClick(): void {
  const stop = (click: Event): void => click.stopPropagation();
  addEventListener('click', stop, { capture: true, once: true });
  setTimeout(() => removeEventListener('click', stop, { capture: true }));
}

/** Resolves with the last preview at the drop, or undefined if there was no drag or it was cancelled. */
function drag(down: PointerEvent, previewAt: (from: Slot, to: Slot) => Preview): Promise<Preview | undefined> {
  const from = slotAt(down);
  if (from === undefined || down.button !== 0 || preview.value?.by === 'saving') return Promise.resolve(undefined);
  const { promise, resolve } = Promise.withResolvers<Preview | undefined>();
  const listening = new AbortController();
  const options = { signal: listening.signal, passive: false };
  let state: 'waiting' | 'dragging' | 'cancelled' = 'waiting';
  const show = (to: Slot | undefined): void => {
    state = 'dragging';
    if (to && (to.minutes === undefined) === (from.minutes === undefined)) preview.set(previewAt(from, to));
  };
  const hold = down.pointerType === 'touch' ? setTimeout(() => show(from), limits.holdMs) : undefined;
  const cancel = (): void => {
    clearTimeout(hold);
    state = 'cancelled';
    preview.set(undefined);
  };
  const onMove = (move: PointerEvent): void => {
    const isFar = Math.hypot(move.clientX - down.clientX, move.clientY - down.clientY) > limits.dragPixels;
    if (state === 'waiting' && isFar && hold !== undefined) cancel();
    else if (state === 'dragging' || (state === 'waiting' && isFar)) show(slotAt(move));
  };
  const onEnd = ({ type }: Event): void => {
    const dropped = state === 'dragging' && type === 'pointerup' ? preview.value : undefined;
    if (state !== 'waiting') ignoreClick();
    listening.abort();
    cancel();
    resolve(dropped);
  };
  addEventListener('pointermove', onMove, options);
  addEventListener('keydown', ({ key }) => key === 'Escape' && cancel(), options);
  for (const name of ['pointerup', 'pointercancel']) addEventListener(name, onEnd, options);
  for (const name of ['touchmove', 'contextmenu'])
    addEventListener(name, (other) => state === 'dragging' && other.preventDefault(), options);
  return promise;
}

function selection(from: Slot, to: Slot): Span {
  if (from.minutes === undefined)
    return from.day < to.day ? spanOfDays(from.day, to.day) : spanOfDays(to.day, from.day);
  const stepAt = ({ day, minutes = 0 }: Slot): Span => spanAt(day, inSteps(minutes, Math.floor), limits.stepMinutes);
  const [one, other] = [stepAt(from), stepAt(to)];
  return { startMs: Math.min(one.startMs, other.startMs), endMs: Math.max(one.endMs, other.endMs), isAllDay: false };
}

export function newSpanAt(day: string, minutes: number): Span {
  return spanAt(day, minutes, limits.newEventMinutes);
}

/** The handlers of an element that contains drop targets. */
export function selectionHandlers(create: (span: Span) => void) {
  const isEmptySpace = ({ target }: Event): boolean => !(target as Element).closest('a, button');
  return {
    onPointerDown(down: PointerEvent): void {
      if (!isEmptySpace(down)) return;
      void drag(down, (from, to) => ({ ...selection(from, to), by: 'pointer' })).then((span) => span && create(span));
    },
    onClick(click: MouseEvent): void {
      const slot = isEmptySpace(click) ? slotAt(click) : undefined;
      if (slot?.minutes !== undefined) create(newSpanAt(slot.day, inSteps(slot.minutes, Math.floor, 30)));
      else if (slot) create(selection(slot, slot));
    },
  };
}

function changed(span: Span, isResize: boolean, days: number, minutes: number): Span {
  return isResize ? resizeSpan(span, days, minutes, limits.stepMinutes) : moveSpan(span, days, minutes);
}

async function commit(event: CalendarEvent, span: Span | undefined, move: Move): Promise<void> {
  preview.set(undefined);
  if (span === undefined || (span.startMs === event.startMs && span.endMs === event.endMs)) return;
  const { startMs, endMs, isAllDay, isStartSkipped } = span;
  preview.set({ startMs, endMs, isAllDay, event, by: 'saving' });
  await move(event, { startMs, endMs, isAllDay, isStartSkipped }).finally(() => preview.set(undefined));
  // An event that has moved to another day is a new element.
  const element = document.querySelector<HTMLElement>(`[data-event="${CSS.escape(event.id)}"]`);
  if (document.activeElement === document.body) element?.focus({ preventScroll: true });
}

const ARROWS: Readonly<Record<string, readonly [right: number, down: number]>> = {
  ArrowLeft: [-1, 0],
  ArrowRight: [1, 0],
  ArrowUp: [0, -1],
  ArrowDown: [0, 1],
};

/** The handlers of an event's button. Shift and an arrow move it; with Alt as well, they move its end. */
export function moveHandlers(event: CalendarEvent, move: Move) {
  if (!mayEdit(event)) return {};
  const pending = () => (preview.value?.by === 'keys' ? preview.value : undefined);
  return {
    onPointerDown(down: PointerEvent): void {
      const isResize = (down.target as Element).matches('.event-handle');
      const previewAt = (from: Slot, to: Slot): Preview => {
        const minutes = inSteps((to.minutes ?? 0) - (from.minutes ?? 0));
        return { ...changed(event, isResize, daysBetween(from.day, to.day), minutes), event, by: 'pointer' };
      };
      void drag(down, previewAt).then((span) => span && commit(event, span, move));
    },
    onKeyDown(press: KeyboardEvent): void {
      const { key, shiftKey, altKey } = press;
      const [arrow, hasHours] = [ARROWS[key], (press.target as Element).closest('[data-hours]') !== null];
      if (arrow && shiftKey && preview.value?.by !== 'saving') {
        const [days, minutes] = hasHours ? [arrow[0], arrow[1] * limits.stepMinutes] : [arrow[0] + arrow[1] * 7, 0];
        preview.set({ ...changed(pending() ?? event, altKey, days, minutes), event, by: 'keys' });
      } else if (pending() && (key === 'Enter' || key === 'Escape'))
        void commit(event, key === 'Enter' ? pending() : undefined, move);
      else return;
      press.preventDefault();
    },
    onBlur: () => pending() && preview.set(undefined),
  };
}
