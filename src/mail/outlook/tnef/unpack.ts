/** Converts one winmail.dat part to the MIME message that it stands for. */

import { runToEnd } from '../../../base/async/turns.ts';
import { isProblem } from '../../../base/problem.ts';
import { findCalendarPart } from '../../message/calendar-part.ts';
import { decodeTransferEncoding } from '../../message/encoding/transfer-encoding.ts';
import type { Envelope } from '../../message/header/envelope.ts';
import type { MessageBytes } from '../../message/message-bytes.ts';
import { type MessageStructure, type Part, parseMessage } from '../../message/mime.ts';
import { type Body, bodyOf } from '../body.ts';
import { isChangedDate } from '../calendar/files.ts';
import { type Conversion, classOf, hasClass, type OutlookAttachment, type OutlookItem } from '../item.ts';
import { tnefLimits } from '../limits.ts';
import { numberedMessageOf } from '../mime/message.ts';
import { Properties } from '../properties.ts';
import type { TnefBudget } from './budget.ts';
import { readTnef } from './read-tnef.ts';
import {
  isMeetingMail,
  NO_ADDRESS_BOOK,
  textProperty,
  withEnvelope,
  withProperties,
  withSubject,
} from './stand-ins.ts';

export interface Unpacked {
  readonly bytes: Buffer;
  readonly structure: MessageStructure;
  /** False if winmail.dat has more than `bytes` shows. */
  readonly isComplete: boolean;
  /** The numbers in the leaves' ids, if they do not simply count from 1. */
  readonly partNumbers: readonly number[] | undefined;
}

export interface UnpackOptions {
  /** The envelope of the message that has the part. */
  readonly envelope: Envelope;
  readonly budget: TnefBudget;
  /** Called for each rich text body. If it returns false, the body becomes plain text. */
  readonly wantsHtml: () => boolean;
  /** Not called for signed or encrypted content. */
  readonly editBody?: (body: Body) => Body;
}

const tags = { plainBody: 0x1000, rtfBody: 0x1009, htmlBody: 0x1013, nativeBody: 0x1016, isPhoto: 0x7fff };
const OBJECT_CLASSES = ['IPM.Appointment', 'IPM.Task', 'IPM.Contact', 'IPM.DistList'];

/** Undefined if the part is not a TNEF stream, or cannot be converted. */
export function unpackTnef(message: MessageBytes, part: Part, options: UnpackOptions): Unpacked | undefined {
  const { envelope, budget, wantsHtml, editBody = (body: Body) => body } = options;
  if (!budget.hasRoomFor(part.sizeBytes)) return undefined;
  const stream = decodeTransferEncoding(message.subarray(part.bodyStart, part.bodyEnd), part.encoding);
  const tnef = runToEnd(readTnef(stream, budget));
  if (tnef === undefined) return undefined;
  let { isComplete } = tnef;
  const conversion: Conversion = {
    ...NO_ADDRESS_BOOK,
    maxBodyCharacters: tnefLimits.bodyCharacters,
    remark: () => {
      isComplete = false;
    },
    allowsRichText: (htmlCharacters) => {
      if (!wantsHtml()) return false;
      const isAffordable = budget.spend('htmlCharacters', htmlCharacters);
      isComplete &&= isAffordable;
      return isAffordable;
    },
  };
  let item = isMeetingMail(tnef.item) && budget.spend('meetings') ? withEnvelope(tnef.item, envelope) : tnef.item;
  const body = /\.SMIME/i.test(classOf(item)) ? undefined : editBody(bodyOf(item, conversion, { formats: true }));
  if (body !== undefined) item = withBody(item, body);
  const isObject = OBJECT_CLASSES.some((each) => hasClass(item, each)) && budget.spend('meetings');
  if (isObject) item = withItselfAttached(withSubject(item, envelope));
  try {
    const { bytes, partNumbers } = numberedMessageOf(item, conversion, body?.rich && body);
    const structure = parseMessage(bytes);
    // A task request or an unreadable meeting has more than its text and files.
    const isMail = hasClass(item, 'IPM.Note') || hasClass(item, 'REPORT');
    const isShown = isMail || isObject || findCalendarPart(structure) !== undefined;
    return { bytes, structure, partNumbers, isComplete: isComplete && isShown };
  } catch (error) {
    if (isProblem(error, 'SourceDamaged') || isProblem(error, 'TooLarge')) return undefined;
    throw error;
  }
}

/** An attached item becomes an .ics or .vcf file. It comes last, so that the mail's files keep their part ids. */
function withItselfAttached(item: OutlookItem): OutlookItem {
  const isPart = (each: OutlookAttachment): boolean => isChangedDate(each) || each.properties.flag(tags.isPhoto);
  const itself: OutlookAttachment = {
    properties: new Properties(() => undefined),
    content: () => undefined,
    item: () => ({ ...item, attachments: () => item.attachments().filter(isPart) }),
  };
  return { ...item, attachments: () => [...item.attachments(), itself] };
}

function withBody(item: OutlookItem, { text, html }: Body): OutlookItem {
  return withProperties(item, [
    [tags.plainBody, text === undefined ? undefined : textProperty(text)],
    [tags.htmlBody, html === undefined ? undefined : textProperty(html)],
    [tags.rtfBody, undefined],
    [tags.nativeBody, undefined],
  ]);
}
