/**
 * The structure of a message as a reader should see it: each winmail.dat is replaced by the parts inside it. The stored
 * message stays as it is. The new parts are in further bytes, whose offsets continue after its end.
 */
import { bodyPartsOf, leavesOf } from '../../message/body-parts.ts';
import { findCalendarPart } from '../../message/calendar-part.ts';
import { decodeCharset } from '../../message/encoding/charset.ts';
import { decodeTransferEncoding } from '../../message/encoding/transfer-encoding.ts';
import { findParameter } from '../../message/header/parameters.ts';
import type { MessageBytes } from '../../message/message-bytes.ts';
import type { MessageStructure, Part } from '../../message/mime.ts';
import type { Body } from '../body.ts';
import { htmlAsText } from '../html-as-text.ts';
import { tnefLimits } from '../limits.ts';
import { hasAllWords } from '../words.ts';
import { TnefBudget } from './budget.ts';
import { withCover } from './cover-text.ts';
import { isTnefPart } from './tnef-part.ts';
import { unpackTnef } from './unpack.ts';

/** Plain data, so that another thread can create it. */
export interface UnpackedView {
  readonly root: Part;
  /**
   * The ids of the leaves, in order. A stored part keeps its number, and one from a winmail.dat has that part's id, an
   * underscore, and its own number. Clients keep these ids, so a part's number must never change.
   */
  readonly partIds: readonly string[];
  /** These bytes have their own memory, so that they can be transferred to another thread. */
  readonly addedBytes: Uint8Array<ArrayBuffer>;
}

/** `wantsHtml` is called for each rich text body. If it returns false, the body becomes plain text. */
export function unpackedView(message: MessageBytes, structure: MessageStructure, wantsHtml = () => true): UnpackedView {
  const builder = new ViewBuilder(message.length, findCalendarPart(structure) !== undefined, wantsHtml);
  const root = builder.expand({ bytes: message, structure, offset: 0, idPrefix: '', depth: 0 });
  const partIds = leavesOf(root).map((part) => builder.ids.get(part) ?? '');
  const addedBytes = new Uint8Array(builder.sizeBytes - message.length);
  for (const { bytes, offset } of builder.added) addedBytes.set(bytes, offset - message.length);
  return { root, partIds, addedBytes };
}

/** The stored message, or the message that a winmail.dat was converted to. */
interface Source {
  readonly bytes: MessageBytes;
  readonly structure: MessageStructure;
  /** Where its bytes are in the view. */
  readonly offset: number;
  readonly idPrefix: string;
  readonly partNumbers?: readonly number[] | undefined;
  readonly depth: number;
}

/** The text that precedes a winmail.dat. */
interface Cover {
  readonly text: string;
  readonly hasHtml: boolean;
  /** Its only text is one part of plain text. */
  readonly isPlain: boolean;
}

class ViewBuilder {
  readonly added: { readonly bytes: Buffer; readonly offset: number }[] = [];
  readonly ids = new Map<Part, string>();
  readonly #budget = new TnefBudget();
  readonly #hasInvitation: boolean;
  readonly #wantsHtml: () => boolean;
  sizeBytes: number;

  constructor(sizeBytes: number, hasInvitation: boolean, wantsHtml: () => boolean) {
    this.#wantsHtml = wantsHtml;
    this.sizeBytes = sizeBytes;
    this.#hasInvitation = hasInvitation;
  }

  /** Returns the source's root as a multipart, without the `hidden` leaves. */
  expand(source: Source, hidden: ReadonlySet<Part> = new Set()): Part {
    const { root } = source.structure;
    const numbers = new Map(leavesOf(root).map((leaf, index) => [leaf, source.partNumbers?.[index] ?? index + 1]));
    const visit = (part: Part, siblings: Part[], cover?: Part): void => {
      if (part.type === 'multipart') {
        const children: Part[] = [];
        for (const [index, child] of part.children.entries())
          visit(child, children, index === 1 && part.subtype === 'mixed' ? part.children[0] : undefined);
        if (children.length > 0) siblings.push({ ...shifted({ ...part, children: [] }, source.offset), children });
      } else if (!hidden.has(part)) {
        const id = `${source.idPrefix}${numbers.get(part)}`;
        const isReplaced = isTnefPart(part) && this.#unpack(source, { part, id, cover }, siblings);
        if (isReplaced) return;
        const leaf = shifted(part, source.offset);
        this.ids.set(leaf, id);
        siblings.push(leaf);
      }
    };
    const top: Part[] = [];
    visit(root, top);
    // The root keeps its header, which is that of the message.
    return (root.type === 'multipart' ? top[0] : undefined) ?? multipartOf(shifted(root, source.offset), top);
  }

  /** Adds the parts inside to `siblings`. False if winmail.dat itself must be listed too. */
  #unpack(source: Source, tnef: { part: Part; id: string; cover: Part | undefined }, siblings: Part[]): boolean {
    if (source.depth >= tnefLimits.fileDepth || !this.#budget.hasRoomFor(tnef.part.sizeBytes)) return false;
    const cover = tnef.cover && coverIn(source.bytes, tnef.cover);
    let shown: 'cover' | 'body' | 'both' | undefined;
    const editBody = (body: Body): Body => {
      shown = choose(cover, body);
      return cover && shown === 'body' ? withCover(body, cover.text) : body;
    };
    const options = { envelope: source.structure.envelope, budget: this.#budget, wantsHtml: this.#wantsHtml, editBody };
    const unpacked = unpackTnef(source.bytes, tnef.part, options);
    if (unpacked === undefined) return false;
    const { bytes, structure, partNumbers } = unpacked;
    const hidden = new Set(shown === 'cover' ? textsOf(structure.root) : []);
    // The calendar gets the invitation of the message itself, so the reader must not be offered another one.
    const invitation = this.#hasInvitation ? findCalendarPart(structure) : undefined;
    if (invitation !== undefined) hidden.add(invitation);
    const offset = this.sizeBytes;
    this.sizeBytes += bytes.length;
    this.added.push({ bytes, offset });
    const idPrefix = `${tnef.id}_`;
    const inner = this.expand({ bytes, structure, offset, idPrefix, partNumbers, depth: source.depth + 1 }, hidden);
    if (shown === 'body') siblings.push(...withoutTexts(siblings.pop()));
    if (inner.children.length > 0) siblings.push(inner);
    // A message must keep one part.
    return unpacked.isComplete && siblings.length > 0;
  }
}

/** With 'body', the cover is merged into the body. */
function choose(cover: Cover | undefined, { text = '', html }: Body): 'cover' | 'body' | 'both' {
  if (html === undefined && text.trim() === '') return 'cover';
  if (cover === undefined || text.length > tnefLimits.comparedBytes) return 'both';
  if ((html === undefined || cover.hasHtml) && hasAllWords(cover.text, text)) return 'cover';
  return cover.isPlain ? 'body' : 'both';
}

function coverIn(bytes: MessageBytes, root: Part): Cover | undefined {
  const texts = textsOf(root);
  const [first] = texts;
  if (first === undefined || first.sizeBytes > tnefLimits.comparedBytes || leavesOf(root).some(isTnefPart))
    return undefined;
  const content = decodeTransferEncoding(bytes.subarray(first.bodyStart, first.bodyEnd), first.encoding);
  const text = decodeCharset(content, findParameter(first.parameters, 'charset'));
  return {
    text: first.subtype === 'html' ? htmlAsText(text) : text,
    hasHtml: texts.some(({ subtype }) => subtype === 'html'),
    isPlain: first.subtype === 'plain' && texts.every((each) => each === first),
  };
}

function textsOf(root: Part): Part[] {
  const { textBody, htmlBody } = bodyPartsOf(root);
  return [...textBody, ...htmlBody].filter(({ type }) => type === 'text');
}

/** What else a cover has, such as an invitation. */
function withoutTexts(cover: Part | undefined): Part[] {
  if (cover?.type !== 'multipart') return [];
  const texts = new Set(textsOf(cover));
  return leavesOf(cover).filter((leaf) => !texts.has(leaf));
}

/** Has the header of `place`, but none of its content fields. */
function multipartOf(place: Part, children: readonly Part[]): Part {
  const fields = { parameters: [], id: null, encoding: '7bit', disposition: null, message: null };
  return { ...place, ...fields, type: 'multipart', subtype: 'mixed', children };
}

function shifted(part: Part, offset: number): Part {
  if (offset === 0) return part;
  const { headerStart, headerEnd, bodyStart, bodyEnd, children, message } = part;
  return {
    ...part,
    headerStart: headerStart + offset,
    headerEnd: headerEnd + offset,
    bodyStart: bodyStart + offset,
    bodyEnd: bodyEnd + offset,
    children: children.map((child) => shifted(child, offset)),
    message: message && { ...message, root: shifted(message.root, offset) },
  };
}
