/** Converts a rich text body to HTML, and collects its pictures: from the RTF, and from the item's attachments. */
import { sha256 } from '../../base/checksum.ts';
import { isProblem } from '../../base/problem.ts';
import { type Conversion, isOleObject, type OutlookAttachment, type OutlookItem } from './item.ts';
import { MAX_RTF_PICTURES } from './limits.ts';
import { bitmapIn } from './mime/ole-picture.ts';
import { type RtfBody, readRtf } from './rtf/rtf-body.ts';
import { type PictureStore, RtfFormatter } from './rtf/rtf-formatter.ts';
import type { Picture } from './rtf/rtf-pictures.ts';

export interface RichPicture extends Picture {
  /** Undefined if the HTML does not show it. */
  readonly contentId?: string | undefined;
}

export interface RichText {
  readonly html: string;
  /** Without hidden and deleted text. */
  readonly text: string;
  /** The pictures inside the RTF that no attachment has, each once. */
  readonly pictures: readonly RichPicture[];
  /** The attachments that the HTML shows, by their index. */
  readonly placed: ReadonlyMap<number, RichPicture>;
}

const RENDERING_POSITION = 0x370b;
const IS_HIDDEN = 0x7ffe;
const NOT_RENDERED = -1;
/** In Latin-1. */
const SIGNATURES = Object.entries({ png: '\x89PNG', jpeg: '\xff\xd8\xff', gif: 'GIF8' });
const METAFILES = new Set(['emf', 'wmf']);

/** Undefined if the body shows nothing. Problem('SourceDamaged' | 'TooLarge') */
export function richTextOf(
  item: OutlookItem,
  rtf: RtfBody & { readonly bytes: Buffer },
  maxCharacters: number,
  { remark }: Pick<Conversion, 'remark'>,
): RichText | undefined {
  const store = new Pictures(attachmentsInOrder(item, rtf.placeholders));
  const formatter = new RtfFormatter(rtf.bytes.length, maxCharacters, store);
  const text = readRtf(rtf.bytes, Infinity, { omitsDeleted: true, formatter }).content;
  const html = formatter.finish();
  const { inside: all, placed } = store;
  if (rtf.content.trim() === '' && all.size + placed.size === 0) return undefined;
  const ofAttachments = new Set(placed.values().map(({ contentId }) => contentId));
  const pictures = all
    .values()
    .filter(({ contentId }) => !ofAttachments.has(contentId))
    .toArray();
  if (store.hasLost || (rtf.hasPictures && all.size + placed.size === 0 && !rtf.hasUnshownText))
    remark('pictures inside its RTF body are left out');
  if (pictures.some(({ format }) => METAFILES.has(format)))
    remark('the metafile pictures of its RTF body are attachments, because mail programs cannot show them');
  return { html, text, pictures, placed };
}

type Indexed = readonly [index: number, attachment: OutlookAttachment];

/** The attachment of each placeholder. None has a place if their numbers differ (MS-OXRTFEX 2.2.3.4). */
function attachmentsInOrder(item: OutlookItem, placeholders: number): Indexed[] {
  const positionOf = ({ properties }: OutlookAttachment) =>
    unlessDamaged(() => (properties.flag(IS_HIDDEN) ? NOT_RENDERED : properties.number(RENDERING_POSITION))) ?? 0;
  const rendered = (placeholders === 0 ? [] : item.attachments())
    .map((attachment, index) => ({ entry: [index, attachment] as const, position: positionOf(attachment) }))
    .filter(({ position }) => position !== NOT_RENDERED)
    .sort((one, other) => one.position - other.position);
  return rendered.length === placeholders ? rendered.map(({ entry }) => entry) : [];
}

/** The conversion of the attachment reports the damage. */
function unlessDamaged<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (isProblem(error, 'SourceDamaged')) return undefined;
    throw error;
  }
}

class Pictures implements PictureStore {
  /** By the hash of their content. */
  readonly inside = new Map<string, RichPicture>();
  readonly placed = new Map<number, RichPicture>();
  readonly #attachments: readonly Indexed[];
  readonly #placedIds = new Set<string>();
  hasLost = false;

  constructor(attachments: readonly Indexed[]) {
    this.#attachments = attachments;
  }

  embedded(picture: Picture | undefined): string | undefined {
    const id = picture && idOf(picture.content);
    if (!picture || !id || (this.inside.size === MAX_RTF_PICTURES && !this.inside.has(id))) {
      this.hasLost = true;
      return undefined;
    }
    const contentId = METAFILES.has(picture.format) ? undefined : id;
    this.inside.set(id, { ...picture, contentId });
    return this.#placedIds.has(id) ? undefined : contentId;
  }

  /** A picture that is both in the RTF and attached is shown at the first of its places. */
  placeholder(position: number): string | undefined {
    const [index, attachment] = this.#attachments[position] ?? [];
    const picture = attachment && unlessDamaged(() => pictureOf(attachment));
    if (index === undefined || picture === undefined) return undefined;
    const id = idOf(picture.content);
    // Two parts must not have the same Content-ID.
    const contentId = this.#placedIds.has(id) ? `${index}.${id}` : id;
    this.#placedIds.add(id);
    this.placed.set(index, { ...picture, contentId });
    return this.inside.has(id) ? undefined : contentId;
  }
}

function idOf(content: Buffer): string {
  return `${sha256(content).toString('hex', 0, 12)}@rtf.invalid`;
}

function pictureOf(attachment: OutlookAttachment): Picture | undefined {
  const content = attachment.content();
  if (content === undefined) return undefined;
  if (isOleObject(attachment)) {
    const bitmap = bitmapIn(content);
    return bitmap && { format: 'bmp', content: bitmap };
  }
  const start = content.toString('latin1', 0, 4);
  const [format] = SIGNATURES.find(([, signature]) => start.startsWith(signature)) ?? [];
  return format === undefined ? undefined : { format, content };
}
