/** Prepares HTML mail for its frame: pictures, default styles, and whether it can follow the page's theme. */
import { element } from './markup.ts';
import { rewriteAttribute, sanitize } from './sanitize.ts';
import { contentIdOf } from './urls.ts';

export interface PictureOptions {
  readonly allowsRemote: boolean;
  /** The object URL of the part with this Content-ID, once it is loaded. */
  readonly urlOfPart: (contentId: string) => string | undefined;
}

export interface RenderedHtml {
  /** An `html` element. */
  readonly root: HTMLElement;
  readonly hasRemotePictures: boolean;
  /** Such mail assumes a white background, and gets it in the dark theme too. */
  readonly hasColours: boolean;
}

export const DEFAULT_STYLES = `
html { font: 15px/1.5 system-ui, sans-serif; color: light-dark(#17202b, #e4e8ec); overflow-wrap: break-word }
body { margin: 0 }
table { line-height: normal }
:where(body > p:first-child) { margin-top: 0 }
:where(body:not([link]) :any-link) { color: light-dark(#0b57a4, #8cc2ff) }
img:where(:not(table *)) { max-width: 100%; object-fit: contain }
pre, .plain-text { white-space: pre-wrap }
blockquote[type=cite] { margin: 0.5em 0; padding-left: 0.75em; border-left: 2px solid #8592a3 }
.folded-quote > summary {
  width: fit-content; margin: 6px 2px; padding: 3px 10px; border-radius: 12px; background: #8592a32b;
  font: 12px/1.5 system-ui, sans-serif; cursor: pointer
}`;

/** The frame is as high as its content, so content that is sized by the frame would grow forever. */
const VIEWPORT_HEIGHT = /(?<=[\s:(,])([\d.]{1,8})[dsl]?v(?:h|b|max)\b/gi;
const ASSUMED_HEIGHT_PIXELS = 600;
const CID_IN_CSS = /(?<=url\(["']?)cid:[^\s"')]+/gi;
/** Only for the notice. CSS has other spellings, and the frame's policy blocks them all. */
const REMOTE_IN_CSS = /(?:url|image-set)\([\s"']*(?:https?:)?\/\//i;

export function renderHtml(html: string, { allowsRemote, urlOfPart }: PictureOptions): RenderedHtml {
  const root = sanitize(html);
  let hasRemotePictures = false;
  let hasColours = root.querySelector('[bgcolor], [color], [background], [text], [link]') !== null;
  const resolve = (url: string): string | undefined => {
    const contentId = contentIdOf(url);
    if (contentId !== undefined) return urlOfPart(contentId);
    if (url.startsWith('data:')) return url;
    hasRemotePictures = true;
    return allowsRemote ? url : undefined;
  };
  const rewriteCss = (css: string): string => {
    hasRemotePictures ||= REMOTE_IN_CSS.test(css);
    hasColours ||= /(?<!-)color\s*:|background/i.test(css);
    return css
      .replace(CID_IN_CSS, (url) => resolve(url) ?? '')
      .replace(VIEWPORT_HEIGHT, (_, percent) => `${(Number(percent) * ASSUMED_HEIGHT_PIXELS) / 100}px`);
  };
  for (const name of ['src', 'background']) rewriteAttribute(root, name, resolve);
  for (const picture of root.querySelectorAll<HTMLImageElement>('img:not([src])')) keepSpace(picture);
  rewriteAttribute(root, 'style', rewriteCss);
  for (const sheet of root.querySelectorAll('style')) sheet.textContent = rewriteCss(sheet.textContent);
  root.prepend(element('style', { textContent: DEFAULT_STYLES }));
  root.removeAttribute('style');
  root.dir ||= 'auto';
  return { root, hasRemotePictures, hasColours };
}

/** Without a source, a spacer would collapse or get a border. A picture with an alternative text shows that. */
function keepSpace(picture: HTMLImageElement): void {
  if (picture.alt.trim() !== '') return;
  const size = `width="${picture.width || 1}" height="${picture.height || 1}"`;
  picture.src = `data:image/svg+xml,%3Csvg xmlns="http://www.w3.org/2000/svg" ${size}/%3E`;
}
