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

/** Includes common unregistered types, such as image/jpg. */
const RASTER_TYPE = /^image\/(x-)?(png|p?jpe?g|gif|webp|avif|(ms-)?bmp)$/;

export const SIGNATURE_BYTES = 12;

/** SVG is not among these types: opened from an object URL, it would be a document of the page's origin. */
export function rasterType(start: Uint8Array): string | undefined {
  const text = String.fromCharCode(...start.subarray(0, SIGNATURE_BYTES));
  return Object.entries(SIGNATURES).find(([, signature]) => signature.test(text))?.[0];
}

export function mayBeRaster({ name, type }: File): boolean {
  return RASTER_TYPE.test(type) || /\.(png|jpe?g|gif|webp|avif|bmp)$/i.test(name ?? '');
}

/** Some programs give an inline picture neither a type nor a file extension. */
export function mayBeInlinePicture({ name, type, cid }: File & Pick<BodyPart, 'cid'>): boolean {
  return cid !== null && type === 'application/octet-stream' && !name?.includes('.');
}

/** UTF-8 comes first, because it is often not declared. `stream` holds back a character that is cut off at the end. */
export function decodeText(bytes: Uint8Array, charset: string | null | undefined): string {
  const decode = (label: string): string => new TextDecoder(label).decode(bytes, { stream: true });
  const utf8 = decode('utf-8');
  if (!utf8.includes('\ufffd') && !/^(utf-16|iso-2022)/i.test(charset ?? '')) return utf8;
  try {
    return decode(charset ?? 'windows-1252');
  } catch {
    return decode('windows-1252');
  }
}

export function isMessage({ name, type }: File): boolean {
  return /^message\/(rfc822|global)$/.test(type) || /\.eml$/i.test(name ?? '');
}

export function isPdf({ name, type }: File): boolean {
  return /^application\/(x-)?pdf$/.test(type) || /\.pdf$/i.test(name ?? '');
}

export function isText({ type }: File): boolean {
  return /^text\/(plain|rfc822-headers)$|^message\/(global-)?(delivery-status|disposition-notification|headers)$/.test(
    type,
  );
}

/** An invitation, a reply or the like (RFC 6047 2.4). A published event asks for no answer. */
export function isSchedulingPart(part: File & { readonly 'header:Content-Type': string | null }): boolean {
  return part.type === 'text/calendar' && /;\s*method\s*=\s*"?(?!publish)\w/i.test(part['header:Content-Type'] ?? '');
}

/** The kind of collection into which the file can be imported. */
export function collectionKindOf({ name, type }: File): 'calendar' | 'addressBook' | undefined {
  if (type === 'text/calendar' || /\.ics$/i.test(name ?? '')) return 'calendar';
  return /^text\/(x-)?vcard$/.test(type) || /\.vcf$/i.test(name ?? '') ? 'addressBook' : undefined;
}

/** Direction marks are replaced, because they can make "fdp.exe" read as "exe.pdf". */
export function fileName(file: File): string {
  return file.name?.replace(/[\p{Cc}\p{Bidi_Control}/\\]/gu, '_').trim() || `${kindOf(file)}${extensionOf(file)}`;
}

/** Distinct, and valid on Windows, whose file names ignore case. */
export function namesInArchive(files: readonly File[]): string[] {
  const taken = new Set<string>();
  return files.map((file) => {
    const valid = fileName(file).replace(/[:*?"<>|]|\.$/g, '_');
    let name = valid;
    for (let number = 2; taken.has(name.toLowerCase()); number++) name = valid.replace(/(\.[^.]*)?$/, ` (${number})$&`);
    taken.add(name.toLowerCase());
    return name;
  });
}

function kindOf(file: File): string {
  if (/delivery-status$|disposition-notification$/.test(file.type)) return t.report;
  if (file.type.endsWith('-headers')) return t.originalHeaders;
  return isMessage(file) ? t.message : t.attachment;
}

function extensionOf(file: File): string {
  if (isMessage(file)) return '.eml';
  if (isText(file)) return '.txt';
  if (file.type === 'text/calendar') return '.ics';
  return Object.hasOwn(SIGNATURES, file.type) || /\/(pdf|html)$/.test(file.type) ? `.${file.type.split('/')[1]}` : '';
}
