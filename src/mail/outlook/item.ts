/**
 * An Outlook item: a mail, appointment, contact or task (MS-OXCMSG). An item of a PST file is read on demand, so each
 * access can throw Problem('SourceDamaged' | 'TooLarge').
 */
import type { Properties } from './properties.ts';

export interface OutlookItem {
  readonly properties: Properties;
  recipients(): readonly Properties[];
  attachments(): readonly OutlookAttachment[];
}

export interface OutlookAttachment {
  readonly properties: Properties;
  /** The bytes of a file or an OLE object. Undefined for an attached item, and for a link to a file elsewhere. */
  content(): Buffer | undefined;
  /** An attached item, or a changed date of a series. */
  item(): OutlookItem | undefined;
}

/** What a conversion needs besides the item. */
export interface Conversion {
  /** The mail address for an X.500 name that the item itself does not explain. */
  readonly addressOf: (x500Name: string) => string | undefined;
  /** Records a part that the result lacks, as a clause such as "its photo is left out". */
  readonly remark: (text: string) => void;
  /** A longer body is cut, with a remark. */
  readonly maxBodyCharacters?: number;
  /**
   * Called for each rich text body, with the most HTML that it may become. If it returns false, the body becomes plain
   * text, byte for byte as in version 0.5.0.
   */
  readonly allowsRichText?: (htmlCharacters: number) => boolean;
}

const MESSAGE_CLASS = 0x001a;
const SUBJECT = 0x0037;
const DISPLAY_NAME = 0x3001;
const SHORT_FILE_NAME = 0x3704;
const METHOD = 0x3705;
const OLE_OBJECT = 6;
const LONG_FILE_NAME = 0x3707;

export function classOf({ properties }: OutlookItem): string {
  return properties.text(MESSAGE_CLASS) ?? 'IPM.Note';
}

/** A class includes those derived from it: `IPM.Contact.Customer` is an `IPM.Contact`. */
export function hasClass(item: OutlookItem, base: string): boolean {
  return `${classOf(item)}.`.toLowerCase().startsWith(`${base.toLowerCase()}.`);
}

/** Without the two control characters that give the length of a prefix such as "Re: " (MS-PST 2.5.3.1.1.1). */
export function subjectOf(properties: Properties): string {
  const subject = properties.text(SUBJECT) ?? '';
  return subject.startsWith('\u0001') ? subject.slice(2) : subject;
}

export function isOleObject({ properties }: OutlookAttachment): boolean {
  return properties.number(METHOD) === OLE_OBJECT;
}

export function fileNameOf({ properties }: OutlookAttachment): string | undefined {
  return properties.text(LONG_FILE_NAME) ?? properties.text(SHORT_FILE_NAME) ?? properties.text(DISPLAY_NAME);
}
