/** Prints messages from a hidden frame, which has the same sandbox and policy as those on the screen. */
import { render } from 'preact';
import { t as common } from '../../parts/texts/common.ts';
import { t } from '../../parts/texts/message.ts';
import type { EmailSummary } from '../client/types.ts';
import type { Outcome } from '../content/delivery-report.ts';
import { createFrame } from '../html/frame.ts';
import { element } from '../html/markup.ts';
import { DEFAULT_STYLES } from '../html/render-html.ts';
import { showError, showToast } from '../ui/toasts.tsx';
import { type Content, isTruncated, loadContent } from './content.ts';
import { fileName } from './file-types.ts';
import { loadPictures } from './files.ts';
import { HeaderFields, SenderWarnings } from './headers.tsx';
import { messageLimits } from './limits.ts';
import { loadOutcomes, Outcomes, ProtectionNotice } from './notices.tsx';
import { remoteAllowed, renderBody } from './render-body.ts';

type Printed = ReturnType<typeof renderBody> & { readonly content: Content; readonly outcomes: readonly Outcome[] };

const PRINT_STYLES = `${DEFAULT_STYLES}
h1 { font-size: 20px }
dl { margin-top: 2em; padding: 0.5em 0; border-block: 1px solid #8592a3; font-size: 13px; break-inside: avoid }
dl > div { display: grid; grid-template-columns: 8em 1fr }
dt { font-weight: 600 }
dd { margin: 0 }
section { contain: layout; overflow-y: clip }
svg { display: none }`;

let current: AbortController | undefined;

/** Not all browsers report the end of printing, so the frame stays until the next job or this call. */
export function discardPrintJob(): void {
  current?.abort();
}

export async function printMessages(accountId: string, emails: readonly EmailSummary[]): Promise<void> {
  if (emails.length > messageLimits.printedMessages) {
    showToast({ text: t.tooManyToPrint(messageLimits.printedMessages), isError: true });
    return;
  }
  discardPrintJob();
  current = new AbortController();
  const { signal } = current;
  const closeToast = showToast({ text: t.preparingPrint, durationMs: Infinity });
  try {
    const messages: Printed[] = [];
    for (const { id } of emails) {
      const content = await loadContent({ accountId, emailId: id }, true, signal);
      const outcomes = await loadOutcomes(content, signal);
      messages.push({ content, outcomes, ...renderBody(content, await loadPictures(content, signal)) });
    }
    signal.throwIfAborted();
    // The messages share one policy, so the consent for one must not load the CSS pictures of another.
    const allowsRemote = messages.every(
      ({ content, sections }) => remoteAllowed.has(content.blobId) || !sections.some(({ html }) => html),
    );
    const frame = createFrame({ title: t.print, allowsRemote, onReady: (ready) => void print(ready, messages) });
    document.body.append(Object.assign(frame, { className: 'print-frame', inert: true }));
    signal.addEventListener('abort', () => frame.remove());
  } catch (error) {
    if (!signal.aborted) showError(error);
  } finally {
    closeToast();
  }
}

async function print(frame: HTMLIFrameElement, messages: readonly Printed[]): Promise<void> {
  const inner = frame.contentDocument!;
  inner.title = messages[0]?.content.subject || common.noSubject;
  inner.body.append(element('style', { textContent: PRINT_STYLES }), element('h1', { textContent: inner.title }));
  for (const message of messages) {
    const article = inner.body.appendChild(element('article'));
    render(<Heading {...message} />, article.appendChild(element('div')));
    for (const { root, html } of message.sections) {
      const host = article.appendChild(element('section')).appendChild(element('div'));
      // A shadow root keeps a message's style sheets away from the headers. The section keeps it from covering them.
      (html ? host.attachShadow({ mode: 'open' }) : host).append(root);
    }
  }
  const roots = [inner.body, ...messages.flatMap(({ sections }) => sections.map(({ root }) => root))];
  const decoded = roots.flatMap((root) => [...root.querySelectorAll('img')].map((picture) => picture.decode()));
  await Promise.race([Promise.allSettled(decoded), new Promise((done) => setTimeout(done, messageLimits.printWaitMs))]);
  fitPaper(
    inner,
    messages.flatMap(({ sections }) => sections.map(({ root }) => root)),
  );
  frame.contentWindow?.print();
}

/** Paper cannot scroll, so the browser would cut off the right part of a wide table. */
function fitPaper(inner: Document, roots: readonly HTMLElement[]): void {
  const { paperPixels, smallestPortraitZoom } = messageLimits;
  for (const root of roots)
    for (const box of [root, ...root.querySelectorAll<HTMLElement>('body, :has(table, pre), table, pre')])
      if (box.clientHeight > 0 && box.scrollWidth > box.clientWidth)
        box.style.setProperty('overflow', 'visible', 'important');
  const sections = [...inner.querySelectorAll<HTMLElement>('article > section > div')];
  const isLandscape = sections.some(({ scrollWidth }) => paperPixels.portrait / scrollWidth < smallestPortraitZoom);
  if (isLandscape) inner.body.append(element('style', { textContent: '@page { size: landscape }' }));
  const paper = paperPixels[isLandscape ? 'landscape' : 'portrait'];
  for (const { style, scrollWidth, clientWidth } of sections)
    if (scrollWidth > Math.max(clientWidth, paper))
      Object.assign(style, { width: `${clientWidth}px`, zoom: paper / scrollWidth });
}

function Heading({ content, files, outcomes }: Printed) {
  return (
    <>
      <HeaderFields content={content} />
      <SenderWarnings content={content} />
      <ProtectionNotice content={content} />
      <Outcomes outcomes={outcomes} />
      {files.length > 0 && (
        <p>
          {t.attachments}: {files.map(fileName).join(', ')}
        </p>
      )}
      {isTruncated(content) && <p>{t.truncated}</p>}
    </>
  );
}
