/** The text, pictures and attachments of one message. */
import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { t } from '../../parts/texts/message.ts';
import { openComposer } from '../compose/composer.tsx';
import { createFrame, fillFrame } from '../html/frame.ts';
import { foldQuotes, highlight } from '../html/markup.ts';
import type { RenderedHtml } from '../html/render-html.ts';
import { useLoaded } from '../ui/use-loaded.tsx';
import { Attachments } from './attachments.tsx';
import { type Content, filesOf, isTruncated } from './content.ts';
import { loadPictures, messageFile, type Pictures, type StoredFile, saveFile } from './files.ts';
import { SenderWarnings } from './headers.tsx';
import { DeliveryReport, ProtectionNotice } from './notices.tsx';
import { RemotePictures } from './remote-pictures.tsx';
import { remoteAllowed, renderBody } from './render-body.ts';

interface BodyProps {
  readonly content: Content;
  readonly terms: readonly string[];
  readonly isJunk?: boolean;
  /** Undefined if no more of a long message can be shown. */
  readonly onShowMore?: (() => void) | undefined;
  readonly onPreview: (file: StoredFile) => void;
  /** Shown between the warnings and the text. */
  readonly children?: ComponentChildren;
}

const FORWARDED = /^\s*(\[[^\]]*\]\s*)*(fwd?|wg|tr|rv|i|enc|doorst|vb|vl|pd)\s?:/i;

function renderForScreen(content: Content, pictures: Pictures | undefined, terms: readonly string[]) {
  const rendered = renderBody(content, pictures);
  for (const { root } of rendered.sections) {
    highlight(root, terms);
    if (!FORWARDED.test(content.subject ?? '')) foldQuotes(root);
  }
  return rendered;
}

export function Body({ content, terms, isJunk = false, onShowMore, onPreview, children }: BodyProps) {
  const { accountId, blobId } = content;
  const [allowsRemote, setAllowsRemote] = useState(remoteAllowed.has(blobId));
  const { value: pictures, status } = useLoaded((signal) => loadPictures(content, signal), [blobId]);
  const allFiles = filesOf(content);
  const hasInline = allFiles.some(({ cid, disposition }) => cid || disposition !== 'attachment');
  const { sections, files } = useMemo(
    () => renderForScreen(content, pictures, terms),
    [content, hasInline && pictures, allowsRemote, terms.join('\n')],
  );
  const allowRemote = (): void => {
    remoteAllowed.add(blobId);
    setAllowsRemote(true);
  };
  return (
    <>
      <SenderWarnings content={content} />
      <ProtectionNotice content={content} />
      <DeliveryReport content={content} />
      {children}
      {!allowsRemote && sections.some(({ html }) => html?.hasRemotePictures) && (
        <RemotePictures content={content} isJunk={isJunk} onAllow={allowRemote} />
      )}
      {files.length > 0 && <Attachments content={content} files={files} pictures={pictures} onPreview={onPreview} />}
      {sections.map(({ root, html }, index) =>
        html ? (
          <Framed key={`${index} ${allowsRemote}`} html={html} allowsRemote={allowsRemote} />
        ) : (
          <Unframed key={index} root={root} />
        ),
      )}
      {isTruncated(content) && (
        <div class="letter-notice weak">
          <p>{t.truncated}</p>
          <button
            type="button"
            class="small"
            onClick={onShowMore ?? (() => void saveFile(accountId, messageFile(content)))}
          >
            {onShowMore ? t.showMore : t.downloadMessage}
          </button>
        </div>
      )}
      {allFiles.length > 0 && status}
    </>
  );
}

function composeOnMailto(event: MouseEvent): void {
  const url = (event.target as Element).closest('[href^="mailto:" i]')?.getAttribute('href');
  if (!url) return;
  event.preventDefault();
  openComposer({ mode: 'mailto', url });
}

function Unframed({ root }: { root: HTMLElement }) {
  const parent = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    root.addEventListener('click', composeOnMailto);
    parent.current?.replaceChildren(root);
  }, [root]);
  return <div class="letter-text" ref={parent} />;
}

function Framed({ html, allowsRemote }: { html: RenderedHtml; allowsRemote: boolean }) {
  const parent = useRef<HTMLDivElement>(null);
  // A new object for each load: the browser reloads a frame that moves within the page.
  const [ready, setReady] = useState<{ frame: HTMLIFrameElement }>();
  useLayoutEffect(() => {
    const onReady = (frame: HTMLIFrameElement): void => {
      frame.contentDocument?.addEventListener('click', composeOnMailto);
      setReady({ frame });
    };
    parent.current?.append(createFrame({ title: t.messageText, allowsRemote, onReady }));
  }, []);
  useLayoutEffect(() => ready && fillFrame(ready.frame, html), [ready, html]);
  return <div class={html.hasColours ? 'letter-html on-white' : 'letter-html'} aria-busy={!ready} ref={parent} />;
}
