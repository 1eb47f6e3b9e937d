/** The body of an Outlook item, which can be stored as plain text, HTML and RTF side by side (MS-OXBBODY). */
import { isProblem } from '../../base/problem.ts';
import { decodeCharset } from '../message/encoding/charset.ts';
import { charsetOf } from './code-pages.ts';
import { htmlAsText } from './html-as-text.ts';
import type { Conversion, OutlookItem } from './item.ts';
import { MAX_HTML_PER_RTF_BYTE, MAX_RTF_HTML_CHARACTERS } from './limits.ts';
import { type Properties, propertyTypes } from './properties.ts';
import { type RichText, richTextOf } from './rich-text.ts';
import { decompressRtf } from './rtf/compressed-rtf.ts';
import { type RtfBody, readRtf } from './rtf/rtf-body.ts';
import { type Picture, picturesIn } from './rtf/rtf-pictures.ts';
import { hasAllWords } from './words.ts';

export interface Body {
  /** Defined whenever the item has any body. Lines end in LF, here and in `html`. */
  readonly text: string | undefined;
  readonly html: string | undefined;
  /** Present if `html` was made from rich text. */
  readonly rich?: RichText;
}

const RTF_IN_SYNC = 0x0e1f;
const PLAIN_BODY = 0x1000;
const RTF_BODY = 0x1009;
const HTML_BODY = 0x1013;
const NATIVE_BODY = 0x1016;
const INTERNET_CODE_PAGE = 0x3fde;
/** The value of NATIVE_BODY if the other bodies were generated from the plain text. */
const NATIVE_IS_PLAIN = 1;
/** Browsers look for a page's charset within this many bytes. */
const META_BYTES = 1_024;

interface BodyOptions {
  /** Rich text becomes HTML. */
  readonly formats?: boolean;
  /** Receives the pictures of rich text that becomes plain text. Without it, they get a remark. */
  readonly onPicture?: (picture: Picture) => void;
}

/** A body that is damaged or too large gets a remark, and the others are used. */
export function bodyOf(
  item: OutlookItem,
  conversion: Omit<Conversion, 'addressOf'>,
  { formats = false, onPicture }: BodyOptions = {},
): Body {
  const { properties } = item;
  const { maxBodyCharacters = Infinity } = conversion;
  const fitted = (text: string | undefined): string | undefined => {
    const isLong = text !== undefined && text.length > maxBodyCharacters;
    if (isLong) conversion.remark(`only the first ${maxBodyCharacters} characters of its body are kept`);
    return (isLong ? text.slice(0, maxBodyCharacters).toWellFormed() : text)?.replace(/\r\n?/g, '\n') || undefined;
  };
  const attempt = <T>(kind: string, read: () => T): T | undefined => {
    try {
      return read();
    } catch (error) {
      if (!isProblem(error, 'SourceDamaged') && !isProblem(error, 'TooLarge')) throw error;
      conversion.remark(`its ${kind} is left out (${error.message})`);
      return undefined;
    }
  };
  const plain = fitted(attempt('plain text body', () => properties.text(PLAIN_BODY)));
  if (plain !== undefined && properties.number(NATIVE_BODY) === NATIVE_IS_PLAIN)
    return { text: plain, html: undefined };
  const stored = attempt('HTML body', () => storedHtml(properties));
  const rtf = stored === undefined ? attempt('RTF body', () => storedRtf(properties, maxBodyCharacters)) : undefined;
  const html = fitted(rtf?.source === 'html' ? rtf.content : stored);
  if (html !== undefined) return { text: plain?.trim() ? plain : htmlAsText(html), html };
  const room = Math.min(maxBodyCharacters, MAX_RTF_HTML_CHARACTERS, MAX_HTML_PER_RTF_BYTE * (rtf?.bytes.length ?? 0));
  // A program has changed the plain text, and left the RTF as it was.
  const isStale = properties.number(RTF_IN_SYNC) === 0 && rtf && !hasAllWords(rtf.content, plain ?? '');
  const isRich = rtf?.source === 'rtf' && !isStale && conversion.allowsRichText?.(formats ? room : 0) !== false;
  const rich = isRich && formats ? attempt('formatting', () => richTextOf(item, rtf, room, conversion)) : undefined;
  // Version 0.5.0 took a placeholder to mean that the item has all pictures as attachments.
  if (rich === undefined && rtf?.hasPictures && ((isRich && formats) || !rtf.bytes.includes('\\objattph')))
    passPictures(rtf.bytes, conversion, onPicture);
  const page = rich ? { html: rich.html, rich } : { html: undefined };
  // Outlook's own plain text may have the hidden and deleted text too.
  if (isRich && rtf.hasUnshownText) {
    const shown = rich?.text ?? readRtf(rtf.bytes, maxBodyCharacters, { omitsDeleted: true }).content;
    return { text: fitted(shown) ?? '', ...page };
  }
  // Outlook's own plain text is complete in Unicode. In 8 bits it can lack characters that the RTF has.
  const isPlainComplete = plain?.trim() && properties.raw(PLAIN_BODY)?.type === propertyTypes.unicode;
  const converted = isPlainComplete ? undefined : fitted(rtf?.content);
  return { text: converted?.trim() ? converted : (plain ?? converted), ...page };
}

function passPictures(rtf: Buffer, { remark }: Pick<Conversion, 'remark'>, onPicture: BodyOptions['onPicture']): void {
  const pictures = (onPicture && picturesIn(rtf)) ?? [];
  for (const picture of pictures) onPicture?.(picture);
  if (pictures.length === 0) remark('the pictures inside its RTF body are left out');
}

function storedHtml(properties: Properties): string | undefined {
  const bytes = properties.bytes(HTML_BODY);
  if (bytes === undefined) return properties.text(HTML_BODY);
  const start = bytes.toString('latin1', 0, META_BYTES);
  const charset =
    charsetOf(properties.number(INTERNET_CODE_PAGE) || undefined) ??
    /\bcharset\s*=["'\s]*([\w-]+)/i.exec(start)?.[1] ??
    charsetOf(properties.codePage());
  // Outlook can state UTF-16 for HTML that it has stored in UTF-8.
  const isMislabelled = /^(?:utf-?16|unicode)/i.test(charset ?? '') && !start.includes('\0');
  return decodeCharset(bytes, isMislabelled ? undefined : charset).replaceAll('\0', '') || undefined;
}

function storedRtf(properties: Properties, maxCharacters: number): (RtfBody & { bytes: Buffer }) | undefined {
  const stored = properties.bytes(RTF_BODY);
  const rtf = stored?.length ? decompressRtf(stored) : undefined;
  return rtf?.length ? { ...readRtf(rtf, maxCharacters), bytes: rtf } : undefined;
}
