/** Decides how an attachment is named and shown. Its name and type come from the sender, and are not trusted. */
import { t } from '../../parts/texts/message.ts';
import type { BodyPart } from '../client/types.ts';

type File = Pick<BodyPart, 'name' | 'type'>;

const SIGNATURES = {
  'image/png': /^\x89PNG/,
  'image/jpeg': /^\xff\xd8\xff/,
  'image/gif': /^GIF8[79]a/,
  'image/webp': /^RIFF.{4}WEBP/s,
  'image/avif': /^.{4}ftypavi[fs]/s,
  'image/bmp': /^BM/,
};

export const SIGNATURE_BYTES = 12;

/** SVG is not among these types: opened from an object URL, it would be a document of the page's origin. */
export function rasterType(start: Uint8Array): string | undefined {
  const text = String.fromCharCode(...start.subarray(0, SIGNATURE_BYTES));
  return Object.entries(SIGNATURES).find(([, signature]) => signature.test(text))?.[0];
}

export function mayBeRaster({ name, type }: File): boolean {
  return Object.hasOwn(SIGNATURES, type) || /\.(png|jpe?g|gif|webp|avif|bmp)$/i.test(name ?? '');
}

export function isMessage({ name, type }: File): boolean {
  return /^message\/(rfc822|global)$/.test(type) || /\.eml$/i.test(name ?? '');
}

export function isText({ type }: File): boolean {
  return /^text\/(plain|rfc822-headers)$|^message\/(delivery-status|disposition-notification)$/.test(type);
}

/** Direction marks are replaced, because they can make "fdp.exe" read as "exe.pdf". */
export function fileName(file: File): string {
  return file.name?.replace(/[\p{Cc}\p{Bidi_Control}/\\]/gu, '_').trim() || `${t.attachment}${extensionOf(file)}`;
}

function extensionOf(file: File): string {
  if (isMessage(file)) return '.eml';
  if (isText(file)) return '.txt';
  if (file.type === 'text/calendar') return '.ics';
  return Object.hasOwn(SIGNATURES, file.type) || /\/(pdf|html)$/.test(file.type) ? `.${file.type.split('/')[1]}` : '';
}
