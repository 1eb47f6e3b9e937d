/** Turns the parts of a message into elements, for the screen and for printing. */
import type { BodyPart } from '../client/types.ts';
import { element, renderPlainText } from '../html/markup.ts';
import { type RenderedHtml, renderHtml } from '../html/render-html.ts';
import { type Content, filesOf } from './content.ts';
import { fileName } from './file-types.ts';
import type { Pictures } from './files.ts';
import { messageLimits } from './limits.ts';

/** With `html`, the elements are the sender's and may only be put into a frame. */
export interface Section {
  readonly root: HTMLElement;
  readonly html?: RenderedHtml;
}

/** The blob ids of the messages whose remote pictures the user has asked for since the page was loaded. */
export const remoteAllowed = new Set<string>();

/** `pictures` is undefined while they load. `files` omits those that the HTML shows. */
export function renderBody(content: Content, pictures: Pictures | undefined) {
  const files = new Set<BodyPart>(filesOf(content));
  const byContentId = new Map([...files].map((part) => [part.cid, part]));
  const urlOfPart = (contentId: string): string | undefined => {
    const part = byContentId.get(contentId);
    const url = part && pictures?.get(part.blobId);
    if (part && part.disposition !== 'attachment' && (url || !pictures)) files.delete(part);
    return url;
  };
  const sections = content.htmlBody.slice(0, messageLimits.bodyParts).map((part): Section => {
    const text = content.bodyValues[part.partId ?? '']?.value;
    if (text === undefined) {
      const src = pictures?.get(part.blobId);
      return { root: src ? element('img', { src, alt: fileName(part) }) : element('span') };
    }
    if (part.type !== 'text/html') return { root: renderPlainText(text, part['header:Content-Type'] ?? '') };
    const html = renderHtml(text, { allowsRemote: remoteAllowed.has(content.blobId), urlOfPart });
    return { root: html.root, html };
  });
  return { sections, files: [...files] };
}
