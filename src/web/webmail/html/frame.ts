/** Opens one of the server's empty frame documents (web/server/pages.ts), and fills it from the page. */
import { htmlLimits } from './limits.ts';
import { element } from './markup.ts';
import type { RenderedHtml } from './render-html.ts';
import { percentDecoded } from './urls.ts';

/** Never add allow-scripts: with allow-same-origin, a script could read the user's session. */
const SANDBOX = 'allow-same-origin allow-popups allow-popups-to-escape-sandbox allow-modals';

interface FrameOptions {
  readonly title: string;
  readonly allowsRemote: boolean;
  /** Called when the empty document is there. */
  readonly onReady: (frame: HTMLIFrameElement) => void;
}

export function createFrame({ title, allowsRemote, onReady }: FrameOptions): HTMLIFrameElement {
  const src = allowsRemote ? '/frame/remote' : '/frame/local';
  const frame = element('iframe', { title, src, className: 'mail-frame' });
  frame.setAttribute('sandbox', SANDBOX);
  frame.addEventListener('load', () => {
    // While a front end is down, this is an error page. It lacks our policy, so it must not be filled.
    if (frame.contentDocument?.documentElement.id === 'mail-frame') onReady(frame);
    else setTimeout(() => frame.contentWindow?.location.replace(src), htmlLimits.frameRetryMs);
  });
  return frame;
}

/** Returns the function that stops following the content's size. */
export function fillFrame(frame: HTMLIFrameElement, html: RenderedHtml): () => void {
  const inner = frame.contentDocument;
  if (inner === null) return () => undefined;
  const root = inner.importNode(html.root, true);
  const body = root.querySelector('body')!;
  for (const { style } of [root, body]) {
    style.setProperty('height', 'auto', 'important');
    style.setProperty('min-height', '0', 'important');
  }
  root.style.colorScheme = html.hasColours ? 'light' : getComputedStyle(frame).colorScheme;
  root.addEventListener('click', (event) => followAnchor(event, root));
  root.addEventListener('keydown', (event) => forwardKey(event, frame));
  // The browser closes a menu only on a click in the menu's own document.
  root.addEventListener('pointerdown', () => document.querySelector<HTMLElement>(':popover-open')?.hidePopover());
  inner.documentElement.replaceWith(root);
  return followSize(frame, root, body);
}

/** The frame does not scroll, and must not navigate. */
function followAnchor(event: MouseEvent, root: HTMLElement): void {
  const href = (event.target as Element).closest('[href^="#"]')?.getAttribute('href');
  if (!href) return;
  event.preventDefault();
  const name = CSS.escape(percentDecoded(href.slice(1)));
  root.querySelector(`[id="${name}"], a[name="${name}"]`)?.scrollIntoView();
}

/** Keeps the page's shortcuts working after a click into the message. Enter and Space belong to its links and folds. */
function forwardKey(event: KeyboardEvent, frame: HTMLIFrameElement): void {
  if (event.key === 'Enter' || event.key === ' ') return;
  if (!frame.dispatchEvent(new KeyboardEvent('keydown', event))) event.preventDefault();
}

function followSize(frame: HTMLIFrameElement, root: HTMLElement, body: HTMLElement): () => void {
  let [width, resizes, scheduled] = [0, 0, 0];
  const fit = (): void => {
    if (frame.clientWidth !== width) [width, resizes] = [frame.clientWidth, 0];
    if (width === 0 || resizes++ > htmlLimits.frameResizes) return;
    // The parent keeps its height while the frame is collapsed for measuring, so that the page does not scroll.
    const parent = frame.parentElement!;
    parent.style.minHeight = `${parent.offsetHeight}px`;
    frame.style.height = '1px';
    root.style.overflowY = 'hidden';
    body.style.zoom = '';
    body.style.zoom = String(Math.max(htmlLimits.smallestZoom, Math.min(1, width / root.scrollWidth)));
    const height = Math.min(root.scrollHeight, htmlLimits.framePixels);
    frame.style.height = `${height}px`;
    const scrollbarHeight = height - root.clientHeight;
    frame.style.height = `${height + scrollbarHeight}px`;
    if (height === htmlLimits.framePixels) root.style.overflowY = 'auto';
    parent.style.minHeight = '';
  };
  const observer = new ResizeObserver(() => {
    cancelAnimationFrame(scheduled);
    scheduled = requestAnimationFrame(fit);
  });
  for (const observed of [frame, root]) observer.observe(observed);
  fit();
  return () => {
    observer.disconnect();
    cancelAnimationFrame(scheduled);
  };
}
