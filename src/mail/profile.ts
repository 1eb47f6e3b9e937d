/** A mailbox's profile: what the global address list shows besides its name and address. */
import { hash } from 'node:crypto';
import * as v from 'valibot';
import { count, text } from '../base/wire/schemas.ts';
import { MAX_PHOTO_BYTES, MAX_PHOTO_PIXELS, MAX_PROFILE_CHARACTERS } from './limits.ts';

/** The keys are stored, and never change. The values are Exchange's names for the parameters and columns. */
export const PROFILE_FIELDS = {
  title: 'Title',
  department: 'Department',
  company: 'Company',
  office: 'Office',
  phone: 'Phone',
  mobilePhone: 'MobilePhone',
  homePhone: 'HomePhone',
  fax: 'Fax',
} as const;
export type ProfileField = keyof typeof PROFILE_FIELDS;
export const profileFields = Object.keys(PROFILE_FIELDS) as readonly ProfileField[];

const optionalText = v.optional(text(MAX_PROFILE_CHARACTERS));
const textEntries = Object.fromEntries(profileFields.map((field) => [field, optionalText]));
export const profileTexts = v.object(textEntries as Record<ProfileField, typeof optionalText>);
/** In a change, an omitted field keeps its value, and '' clears it. */
export type ProfileTexts = Readonly<v.InferOutput<typeof profileTexts>>;

/** `tag` is a hash of the bytes, which are stored and sent separately. */
export const photoSchema = v.object({ tag: text(64), type: v.picklist(['jpeg', 'png']), sizeBytes: count });
export type Photo = Readonly<v.InferOutput<typeof photoSchema>>;

/** It has no empty texts. */
export const profileSchema = v.object({ ...profileTexts.entries, photo: v.optional(photoSchema) });
export type Profile = Readonly<v.InferOutput<typeof profileSchema>>;

/** What the user directory had for a mailbox. */
export const directoryProfile = v.object({
  ...profileTexts.entries,
  photoTag: v.optional(text(64)),
  isHidden: v.optional(v.literal(true)),
});
export type DirectoryProfile = Readonly<v.InferOutput<typeof directoryProfile>>;

export const MAX_PHOTO_CHARACTERS = 4 * Math.ceil(MAX_PHOTO_BYTES / 3);
export const photoData = v.pipe(text(MAX_PHOTO_CHARACTERS), v.base64());

/** The fields for which `read` returns a text, in their declared order. */
export function textsFrom(read: (field: ProfileField) => string | undefined): ProfileTexts {
  return Object.fromEntries(
    profileFields.map((field) => [field, read(field)]).filter(([, each]) => each !== undefined),
  );
}

/** Another system's text as one line. Numbers that were copied from Outlook have direction marks around them. */
export function profileLine(foreign: string): string {
  return foreign
    .replace(/\p{Bidi_Control}/gu, '')
    .replace(/[\s\p{Cc}]+/gu, ' ')
    .trim();
}

const PNG_SIGNATURE = '89504e470d0a1a0a';

/** A string says why the bytes cannot be a photo. */
export function describePhoto(bytes: Buffer): Photo | string {
  const start = bytes.toString('hex', 0, 8);
  const type = start.startsWith('ffd8ff') ? 'jpeg' : start === PNG_SIGNATURE && bytes.length >= 24 ? 'png' : undefined;
  if (type === undefined) return 'it is neither a JPEG nor a PNG file';
  if (bytes.length > MAX_PHOTO_BYTES) return `it has more than ${MAX_PHOTO_BYTES} bytes`;
  // A small file can unpack to gigabytes on the devices of all colleagues.
  const pixels = type === 'png' ? Math.max(bytes.readUInt32BE(16), bytes.readUInt32BE(20)) : longerSideOfJpeg(bytes);
  if (pixels > MAX_PHOTO_PIXELS) return `it is more than ${MAX_PHOTO_PIXELS} pixels wide or high`;
  return { tag: hash('sha256', bytes).slice(0, 24), type, sizeBytes: bytes.length };
}

/** From the frame header (ITU-T T.81 B.2.2), or 0 if there is none. Like decoders, it skips bytes between segments. */
function longerSideOfJpeg(bytes: Buffer): number {
  for (let at = 2; at + 9 <= bytes.length;) {
    const marker = bytes[at] === 0xff ? bytes.readUInt8(at + 1) : 0;
    if (marker >> 4 === 0xc && ![0xc4, 0xc8, 0xcc].includes(marker))
      return Math.max(bytes.readUInt16BE(at + 5), bytes.readUInt16BE(at + 7));
    const hasLength = marker >= 0xc0 && marker < 0xff && (marker < 0xd0 || marker > 0xd9);
    at += hasLength ? 2 + bytes.readUInt16BE(at + 2) : 1;
  }
  return 0;
}
