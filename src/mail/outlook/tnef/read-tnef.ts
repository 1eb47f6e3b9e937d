/**
 * Reads a TNEF stream, the content of winmail.dat, as an Outlook item (MS-OXTNEF). Whatever is damaged or beyond the
 * limits is left out, and the rest is kept. The item refers to the stream's bytes and copies none.
 */
import { BYTES_PER_TURN, type Steps } from '../../../base/async/turns.ts';
import { isProblem, Problem } from '../../../base/problem.ts';
import type { OutlookAttachment, OutlookItem } from '../item.ts';
import { tnefLimits } from '../limits.ts';
import { guidText, Properties, type PropertyKey, propertyTypes, type RawProperty } from '../properties.ts';
import {
  type Attribute,
  attributeAt,
  FIRST_ATTRIBUTE_AT,
  hasTnefSignature,
  attributeIds as ids,
} from './attributes.ts';
import type { TnefBudget } from './budget.ts';
import { numberProperty, propertiesOfAttribute, text } from './old-attributes.ts';
import { PropertyListReader } from './property-list.ts';

export interface Tnef {
  readonly item: OutlookItem;
  /** Nothing was left out, also not of attached messages. */
  readonly isComplete: boolean;
  /** Another program might find a file or a file name that `item` lacks. */
  readonly mayHideFiles: boolean;
}

/** The key of the file name in the old attribute. It is also the short name, unless that has a property of its own. */
export const OLD_FILE_NAME = 'attAttachTitle';

const tags = { rtfBody: 0x1009, data: 0x3701, shortName: 0x3704, icon: 0x3709, codePage: 0x3ffd };
const BODIES: ReadonlySet<PropertyKey> = new Set([0x1000, tags.rtfBody, 0x1013]);
/** An attachment's content, its three names and its type. */
const FILE_PROPERTIES: ReadonlySet<PropertyKey> = new Set([tags.data, tags.shortName, 0x3707, 0x3001, 0x370e]);
/** An object's value starts with the id of its interface. This one is an attached message. */
const MESSAGE_INTERFACE = '00020307-0000-0000-c000-000000000046';
const INTERFACE_BYTES = 16;
const OF_ATTACHMENTS: ReadonlySet<number> = new Set([
  ids.attachmentStart,
  ids.fileName,
  ids.fileData,
  ids.attachmentProperties,
]);
const NOTHING = Buffer.alloc(0);
/** An attribute takes about as much time as a checksum over this many bytes. */
const ATTRIBUTE_COST_BYTES = 512;

/** Undefined if the bytes are not a TNEF stream. */
export function* readTnef(stream: Buffer, budget: TnefBudget): Steps<Tnef | undefined> {
  if (!hasTnefSignature(stream)) return undefined;
  const losses = { isComplete: true, mayHideFiles: false };
  const item = yield* new StreamReader(budget, losses, 0).read(stream);
  return { item, ...losses };
}

type PropertyMap = Map<PropertyKey, RawProperty>;

interface AttachmentDraft {
  readonly properties: PropertyMap;
  readonly seen: Set<number>;
  name?: RawProperty;
  data?: Buffer;
  isDamaged?: boolean;
}

class StreamReader {
  readonly #budget: TnefBudget;
  readonly #losses: { isComplete: boolean; mayHideFiles: boolean };
  readonly #depth: number;
  readonly #properties: PropertyMap = new Map();
  /** From the old attributes. A property with the same meaning takes precedence. */
  readonly #old: PropertyMap = new Map();
  readonly #recipients: PropertyMap[] = [];
  readonly #attachments: AttachmentDraft[] = [];
  #codePage: number | undefined;

  constructor(budget: TnefBudget, losses: { isComplete: boolean; mayHideFiles: boolean }, depth: number) {
    this.#budget = budget;
    this.#losses = losses;
    this.#depth = depth;
  }

  *read(stream: Buffer): Steps<OutlookItem> {
    if (this.#budget.spendStream(stream.length)) yield* this.#readAttributes(stream);
    else this.#lose({ files: true });
    if (this.#codePage !== undefined) this.#properties.set(tags.codePage, numberProperty(this.#codePage));
    const properties = new Properties(
      (key) => this.#properties.get(key) ?? this.#old.get(key),
      () => this.#codePage,
    );
    const inheriting = (find: (key: PropertyKey) => RawProperty | undefined) =>
      new Properties(find, () => properties.codePage());
    const attachments: OutlookAttachment[] = [];
    for (const draft of this.#attachments) {
      const own = inheriting(
        (key) =>
          draft.properties.get(key) ?? (key === tags.shortName || key === OLD_FILE_NAME ? draft.name : undefined),
      );
      attachments.push(yield* this.#attachment(draft, own));
    }
    return {
      properties,
      recipients: () => this.#recipients.map((row) => inheriting((key) => row.get(key))),
      attachments: () => attachments,
    };
  }

  *#readAttributes(stream: Buffer): Steps<void> {
    let [workBytes, summedBytes] = [0, 0];
    for (let at = FIRST_ATTRIBUTE_AT; ;) {
      // Without a limit on rereading, overlapping damage would take quadratic time.
      const attribute = yield* attributeAt(stream, at, summedBytes < 2 * stream.length);
      if (attribute === undefined) return;
      summedBytes += attribute.data.length;
      try {
        if (!this.#budget.spend('values')) throw new Problem('TooLarge', 'it has too many attributes');
        yield* this.#take(attribute);
      } catch (error) {
        if (isProblem(error, 'TooLarge')) return this.#lose({ files: true });
        if (!isProblem(error, 'SourceDamaged')) throw error;
        this.#noteDamage(attribute);
      }
      workBytes += attribute.data.length + ATTRIBUTE_COST_BYTES;
      at = attribute.end;
      if (workBytes < BYTES_PER_TURN) continue;
      workBytes = 0;
      yield;
    }
  }

  *#take(attribute: Attribute): Steps<void> {
    const { id, data, state } = attribute;
    const draft = id !== undefined && OF_ATTACHMENTS.has(id) ? this.#draftFor(id) : undefined;
    if (state !== 'intact') this.#noteDamage(attribute);
    // A truncated list has no checksum left, but its first properties are whole.
    if (id === undefined || state === 'damaged') return;
    const reader = new PropertyListReader(data, this.#budget);
    const into = (map: PropertyMap) => (key: PropertyKey, property: RawProperty) => this.#keep(map, key, property);
    if (id === ids.messageProperties) yield* reader.list(into(this.#properties));
    else if (id === ids.attachmentProperties && draft) yield* reader.list(into(draft.properties));
    else if (id === ids.recipients) {
      for (let left = reader.number(); left > 0; left--) {
        const row: PropertyMap = new Map();
        yield* reader.list(into(row));
        this.#recipients.push(row);
      }
    } else if (state === 'truncated') return;
    else if (id === ids.fileData && draft) draft.data = data;
    else if (id === ids.fileName && draft) {
      if (this.#affords(tags.shortName, text(data))) draft.name = text(data);
    } else if (id === ids.codePage) this.#codePage = (data.length >= 4 && data.readUInt32LE()) || undefined;
    else for (const [tag, property] of propertiesOfAttribute(id, data)) this.#keep(this.#old, tag, property);
  }

  /** An attribute that the last attachment already has belongs to the next one, whose start was lost. */
  #draftFor(id: number): AttachmentDraft {
    let draft = this.#attachments.at(-1);
    if (draft === undefined || id === ids.attachmentStart || draft.seen.has(id)) {
      if (!this.#budget.spend('attachments')) throw new Problem('TooLarge', 'it has too many attachments');
      draft = { properties: new Map(), seen: new Set() };
      this.#attachments.push(draft);
    }
    draft.seen.add(id);
    return draft;
  }

  #keep(map: PropertyMap, key: PropertyKey, property: RawProperty): void {
    // Programs differ in which of two names they use.
    if (FILE_PROPERTIES.has(key) && map.has(key)) this.#lose({ files: true });
    if (this.#affords(key, property)) map.set(key, property);
  }

  /** Texts are decoded as a whole, and a compressed body grows eightfold. Files only keep their place in the stream. */
  #affords(key: PropertyKey, { values: [first = NOTHING], values }: RawProperty): boolean {
    if (key === tags.data || key === tags.icon) return true;
    const storedBytes = values.reduce((sum, { length }) => sum + length, 0);
    const inflatedBytes = key === tags.rtfBody && first.length >= 8 ? first.readUInt32LE(4) : 0;
    const isAffordable = BODIES.has(key)
      ? this.#budget.spend('bodyBytes', Math.max(storedBytes, inflatedBytes))
      : storedBytes <= tnefLimits.propertyBytes && this.#budget.spend('otherBytes', storedBytes);
    if (!isAffordable) this.#lose({ files: FILE_PROPERTIES.has(key) });
    return isAffordable;
  }

  #noteDamage({ id }: Attribute): void {
    this.#lose({ files: id === undefined || id === ids.fileName || id === ids.attachmentProperties });
    const draft = this.#attachments.at(-1);
    if (draft !== undefined) draft.isDamaged = true;
  }

  #lose({ files }: { readonly files: boolean }): void {
    this.#losses.isComplete = false;
    this.#losses.mayHideFiles ||= files;
  }

  *#attachment(draft: AttachmentDraft, properties: Properties): Steps<OutlookAttachment> {
    const { type, values: [value] = [] } = draft.properties.get(tags.data) ?? {};
    const isObject = type === propertyTypes.object && value !== undefined && value.length >= INTERFACE_BYTES;
    const stored = isObject ? value.subarray(INTERFACE_BYTES) : value;
    const isMessage = isObject && guidText(value.subarray(0, INTERFACE_BYTES)) === MESSAGE_INTERFACE;
    let item: OutlookItem | undefined;
    if (isMessage && stored && hasTnefSignature(stored) && this.#depth < tnefLimits.itemDepth)
      item = yield* new StreamReader(this.#budget, this.#losses, this.#depth + 1).read(stored);
    else if (isMessage) this.#lose({ files: true });
    // Beside an OLE object, the old attribute has a wrapped copy for programs without MAPI.
    const content = isMessage ? undefined : stored?.length ? stored : (draft.data ?? stored);
    if (!isObject && draft.data?.length && !content?.equals(draft.data)) this.#lose({ files: true });
    const isEmpty = item === undefined && content === undefined;
    // No checksum covers an attribute's id, so damage can also make the content look absent.
    if (isEmpty) this.#lose({ files: false });
    const isLost = isEmpty && (isMessage || draft.isDamaged === true);
    return {
      properties,
      content: () => {
        if (isLost) throw new Problem('SourceDamaged', 'its content is damaged or missing');
        return content;
      },
      item: () => item,
    };
  }
}
