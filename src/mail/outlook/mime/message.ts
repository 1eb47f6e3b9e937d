/**
 * Converts an Outlook item to a MIME message (MS-OXCMAIL 2.1). An import recognises a message by its bytes, so they
 * must not depend on the time, on the file that has the item, or on its flags. A change here makes a repeated import
 * store earlier messages again, unless it can still build their bytes, as with `Conversion.allowsRichText`.
 */
import { isProblem } from '../../../base/problem.ts';
import { writeMimeHeader } from '../../message/header/write-fields.ts';
import { type Body, bodyOf } from '../body.ts';
import { calendarObjectOf } from '../calendar/calendar-object.ts';
import { meetingMailOf } from '../calendar/meeting-mail.ts';
import { cardOf } from '../contacts/card.ts';
import {
  type Conversion,
  classOf,
  fileNameOf,
  hasClass,
  isOleObject,
  type OutlookAttachment,
  type OutlookItem,
  subjectOf,
} from '../item.ts';
import { personKeys, personOf } from '../people.ts';
import type { RichPicture } from '../rich-text.ts';
import { binaryEntity, type Entity, messageEntity, multipart, textEntity } from './entity.ts';
import { cut, headerOf } from './header.ts';
import { mimeLimits } from './limits.ts';
import { mediaTypeOf, UNKNOWN_TYPE } from './media-types.ts';
import { bitmapIn } from './ole-picture.ts';

const tags = {
  serverReply: 0x0c1b,
  reportText: 0x1001,
  method: 0x3705,
  linkTarget: 0x370d,
  mediaType: 0x370e,
  contentId: 0x3712,
};
const methods = { file: 1 };
/** A changed date of a series, which the calendar part describes. */
const EXCEPTION_CLASS = 'IPM.OLE.CLASS.{00061055-0000-0000-C000-000000000046}';
const CRLF = Buffer.from('\r\n');

interface Context extends Conversion {
  readonly depth: number;
}

interface Attached extends Entity {
  /** The HTML body shows it. */
  readonly isInline?: boolean;
  /** It only repeats a picture of the body, and is not written. */
  readonly isRepeated?: boolean;
}

interface Content extends Entity {
  /**
   * A number for each leaf, in order, if they are not simply numbered from 1. The parts that rich text adds come last,
   * so all others have the same number as beside plain text.
   */
  readonly partNumbers?: readonly number[];
}

/** An attachment that cannot be read is left out, with a remark. Problem('SourceDamaged' | 'TooLarge') */
export function mimeMessageOf(item: OutlookItem, conversion: Conversion): Buffer {
  return numberedMessageOf(item, conversion).bytes;
}

/** `body` takes the place of the item's own. */
export function numberedMessageOf(item: OutlookItem, conversion: Conversion, body?: Body) {
  return messageAt(item, { ...conversion, depth: 0 }, body);
}

function messageAt(item: OutlookItem, context: Context, body?: Body) {
  const { chunks, partNumbers }: Content = securedContentOf(item) ?? contentOf(item, context, body);
  const ending = chunks.at(-1)?.at(-1) === 0x0a || chunks.at(-1)?.length === 0 ? [] : [CRLF];
  return { bytes: Buffer.concat([Buffer.from(headerOf(item, context)), ...chunks, ...ending]), partNumbers };
}

/** Outlook keeps signed and encrypted content unchanged, as the only attachment (MS-OXOSMIME 2.1). */
function securedContentOf(item: OutlookItem): Entity | undefined {
  const [only, ...others] = /\.SMIME(?:\.MultipartSigned)?$/i.test(classOf(item)) ? item.attachments() : [];
  const content = others.length === 0 ? only?.content() : undefined;
  if (content === undefined) return undefined;
  if (/^multipart\/signed/i.test(only?.properties.text(tags.mediaType) ?? ''))
    return isMessageText(content) ? { chunks: [content], unencoded: [content] } : undefined;
  const isSigned = content.subarray(0, 20).includes(Buffer.from('2a864886f70d010702', 'hex'));
  const parameters = [
    { name: 'smime-type', value: isSigned ? 'signed-data' : 'enveloped-data' },
    { name: 'name', value: 'smime.p7m' },
  ];
  const contentType = writeMimeHeader('Content-Type', 'application/pkcs7-mime', parameters);
  return binaryEntity(contentType + disposition('attachment', 'smime.p7m'), content);
}

function contentOf(item: OutlookItem, context: Context, given?: Body): Content {
  const pictures: Attached[] = [];
  const onPicture = ({ format, content, contentId }: RichPicture): void => {
    pictures.push(filePart(content, `image/${format}`, `Picture ${pictures.length + 1}.${format}`, contentId));
  };
  const { text = reportText(item, context), html, rich } = given ?? bodyOf(item, context, { formats: true, onPicture });
  for (const picture of rich?.pictures ?? []) onPicture(picture);
  // In HTML from rich text, any other "cid:" is only text.
  const ids = rich ? [] : html?.match(/(?<=cid:)[^\s"'<>)]+/gi);
  const shownIds = new Set(ids?.map((id) => id.toLowerCase().replaceAll('%40', '@')));
  const attached = item
    .attachments()
    .flatMap((attachment, index) =>
      orRemark(context, `its attachment ${index + 1}`, () =>
        attachmentParts(attachment, shownIds, rich?.placed.get(index), context),
      ),
    );
  const written = [...pictures, ...attached].filter(({ isRepeated }) => !isRepeated);
  const files = written.filter(({ isInline }) => !isInline);
  const plain = textEntity('text/plain', text);
  const page = html === undefined ? [] : [textEntity('text/html', html)];
  const related = [...page, ...written.filter(({ isInline }) => isInline)];
  const meeting = orRemark(context, 'its meeting', () => meetingPart(item, context));
  const alternatives = [plain, ...(html === undefined ? [] : [multipart('related', related)]), ...meeting];
  const content = multipart('mixed', [multipart('alternative', alternatives), ...files]);
  if (rich === undefined) return content;
  const numbers = new Map([plain, ...meeting, ...attached, ...page, ...pictures].map((part, at) => [part, at + 1]));
  return { ...content, partNumbers: [plain, ...related, ...meeting, ...files].map((part) => numbers.get(part) ?? 0) };
}

function orRemark<T>(context: Conversion, what: string, convert: () => T[]): T[] {
  try {
    return convert();
  } catch (error) {
    if (!isProblem(error, 'SourceDamaged')) throw error;
    context.remark(`${what} is left out: ${error.message}`);
    return [];
  }
}

/** Outlook composes the text of a delivery report when it shows it. */
function reportText(item: OutlookItem, conversion: Conversion): string {
  if (!hasClass(item, 'REPORT')) return '';
  const paragraphs = item.recipients().map((row) => {
    const person = personOf(row, personKeys.recipient, conversion);
    return [person?.address ?? person?.name, row.text(tags.reportText), row.text(tags.serverReply)]
      .filter(Boolean)
      .join('\n');
  });
  return [item.properties.text(tags.reportText), ...paragraphs].filter(Boolean).join('\n\n');
}

function meetingPart(item: OutlookItem, conversion: Conversion): Entity[] {
  const meeting = meetingMailOf(item, conversion);
  return meeting ? [textEntity('text/calendar', meeting.text, [{ name: 'method', value: meeting.method }])] : [];
}

/** `placed` is the attachment's picture, if rich text shows it. */
function attachmentParts(
  attachment: OutlookAttachment,
  shownIds: ReadonlySet<string>,
  placed: RichPicture | undefined,
  context: Context,
): Attached[] {
  const { properties } = attachment;
  const name = cut(fileNameOf(attachment) ?? '', mimeLimits.nameCharacters).replace(/\p{Cc}/gu, ' ');
  const inner = attachment.item();
  if (inner !== undefined) return itemParts(inner, context);
  const method = properties.number(tags.method) ?? methods.file;
  const content = attachment.content() ?? (method === methods.file ? Buffer.alloc(0) : undefined);
  if (content === undefined) {
    const target = properties.text(tags.linkTarget);
    context.remark(`its attachment ${name} is left out: ${target ? `it is a link to ${target}` : 'it has no content'}`);
    return [];
  }
  const isObject = isOleObject(attachment);
  if (placed !== undefined) {
    const fileName = isObject || name === '' ? `${name || 'Picture'}.${placed.format}` : name;
    const part = filePart(placed.content, `image/${placed.format}`, fileName, placed.contentId);
    return isObject ? [part, { chunks: [], unencoded: [], isRepeated: true }] : [part];
  }
  const bitmap = isObject ? bitmapIn(content) : undefined;
  const id = /^<?([!-;=?-~]{1,900})>?$/.exec(properties.text(tags.contentId) ?? '')?.[1];
  const shownId = id !== undefined && shownIds.has(id.toLowerCase()) ? id : undefined;
  return [
    ...(bitmap === undefined ? [] : [filePart(bitmap, 'image/bmp', `${name || 'Picture'}.bmp`)]),
    filePart(content, mediaTypeOf(properties.text(tags.mediaType), name), name, shownId),
  ];
}

function filePart(content: Buffer, type: string, name: string, contentId?: string): Attached {
  if (type === 'message/rfc822' && isMessageText(content))
    return messageEntity(disposition('attachment', name), content);
  const parameters = name === '' ? [] : [{ name: 'name', value: name }];
  const contentType = writeMimeHeader('Content-Type', type.startsWith('message/') ? UNKNOWN_TYPE : type, parameters);
  if (contentId === undefined) return binaryEntity(contentType + disposition('attachment', name), content);
  const fields = `${contentType}${disposition('inline', name)}Content-ID: <${contentId}>\r\n`;
  return { ...binaryEntity(fields, content), isInline: true };
}

function itemParts(item: OutlookItem, context: Context): Entity[] {
  if (hasClass(item, EXCEPTION_CLASS)) return [];
  const title =
    cut(subjectOf(item.properties), mimeLimits.nameCharacters).replace(/[\p{Cc}/\\]/gu, ' ') || 'Attachment';
  if (context.depth >= mimeLimits.itemDepth) {
    context.remark(
      `its attachment ${title} is left out: it is inside more than ${mimeLimits.itemDepth} other messages`,
    );
    return [];
  }
  const file = (type: string, text: string, extension: string): Entity[] => [
    textEntity(type, text, [], disposition('attachment', `${title}.${extension}`)),
  ];
  if (hasClass(item, 'IPM.Contact') || hasClass(item, 'IPM.DistList'))
    return file('text/vcard', cardOf(item, context), 'vcf');
  if (hasClass(item, 'IPM.Appointment') || hasClass(item, 'IPM.Task'))
    return file('text/calendar', calendarObjectOf(item, { ...context, owner: '' }), 'ics');
  const message = messageAt(item, { ...context, depth: context.depth + 1 }).bytes;
  return [messageEntity(disposition('attachment', `${title}.eml`), message)];
}

function disposition(kind: string, name: string): string {
  return writeMimeHeader('Content-Disposition', kind, name === '' ? [] : [{ name: 'filename', value: name }]);
}

/** Whether the bytes can be part of a message without an encoding. */
function isMessageText(content: Buffer): boolean {
  const text = content.toString('latin1');
  return /^[!-9;-~]+:/.test(text) && !/\0|\r(?!\n)|(?<!\r)\n/.test(text);
}
