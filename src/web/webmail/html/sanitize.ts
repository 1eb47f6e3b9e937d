/** Removes everything active from HTML mail. The frame's sandbox and content security policy are a second barrier. */
import DOMPurify from 'dompurify';
import { linkUrl, pictureUrl } from './urls.ts';

const CONTROLS = ['form', 'input', 'button', 'select', 'textarea', 'datalist', 'dialog'];
const MEDIA = ['audio', 'video', 'source', 'track', 'canvas', 'marquee'];

// Outlook wraps its style sheets in comment marks, and DOMPurify drops a style sheet that looks like markup.
DOMPurify.addHook('beforeSanitizeElements', (node) => {
  if (node instanceof HTMLStyleElement) node.textContent = node.textContent.replace(/<!--|-->/g, ' ');
});

/**
 * Returns the `html` element of an inert document, which loads nothing. It still has its style sheets and the URLs of
 * its pictures (http, https, cid and data). It is never serialised and parsed again, which rules out mutation XSS.
 */
export function sanitize(html: string): HTMLElement {
  const root = DOMPurify.sanitize(html, {
    USE_PROFILES: { html: true },
    WHOLE_DOCUMENT: true,
    RETURN_DOM: true,
    ALLOW_DATA_ATTR: false,
    FORBID_TAGS: [...CONTROLS, ...MEDIA, 'template', 'title'],
    ADD_FORBID_CONTENTS: ['select', 'textarea', 'datalist'],
    FORBID_ATTR: ['srcset', 'download', 'loading', 'crossorigin', 'popover', 'tabindex', 'role'],
    // The colours of `body`. Without them, old mail is black on black.
    ADD_ATTR: ['text', 'link', 'vlink'],
  }) as HTMLElement;
  // A frameset has no body.
  if (!root.querySelector('body')) root.append(root.ownerDocument.createElement('body'));
  rewriteAttribute(root, 'href', linkUrl);
  for (const name of ['src', 'background']) rewriteAttribute(root, name, pictureUrl);
  for (const link of root.querySelectorAll('[href]:not([href^="#"])')) {
    link.setAttribute('target', '_blank');
    link.setAttribute('rel', 'noopener noreferrer');
  }
  return root;
}

/** Removes the attribute where `rewrite` returns undefined. */
export function rewriteAttribute(root: Element, name: string, rewrite: (value: string) => string | undefined): void {
  for (const element of root.querySelectorAll(`[${name}]`)) {
    const value = rewrite(element.getAttribute(name) ?? '');
    if (value === undefined) element.removeAttribute(name);
    else element.setAttribute(name, value);
  }
}
