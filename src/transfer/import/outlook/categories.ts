/** Turns Outlook's categories into keywords, and gives each a label with its name, which the webmail shows. */
import { sha256 } from '../../../base/checksum.ts';
import { labelLimits, labelsOf, labelsSubject, storedLabel } from '../../../dav/front/labels.ts';
import { keyOf } from '../../../dav/front/personal-properties.ts';
import { davMethods } from '../../../dav/protocol.ts';
import type { AskAsOwner } from '../../merge/owner-requests.ts';

/** Outlook's six default categories are named after their colours. Other categories take them in turn. */
const COLOURS = [
  [/^(?:blue|blau)|bleue?$|azul$/i, '#2374d0'],
  [/^(?:green|grün)|verte?$|verde$/i, '#1e8e5a'],
  [/^orange|orange$|naranja$/i, '#d9480f'],
  [/^(?:purple|lila)|violette?$|púrpura$/i, '#8e44ad'],
  [/^(?:red|rote?)\b|rouge$|roja$/i, '#c92a2a'],
  [/^(?:yellow|gelb)|jaune$|amarilla$/i, '#b58100'],
] as const;

/** Other programs give these a meaning, and the last two are not valid as a label's keyword. */
const RESERVED = /^(?:junk|no[nt]junk|forwarded|redirected|old|constructor|prototype)$/;

export interface LabelOwner {
  readonly guid: string;
  readonly ask: AskAsOwner;
}

export class Categories {
  /** The categories that have a keyword but no label. */
  readonly unlabelled = new Set<string>();
  readonly #owner: LabelOwner;
  /** By the name in lower case. */
  readonly #keywords = new Map<string, string>();
  readonly #unsaved = new Map<string, string>();

  static async of(owner: LabelOwner): Promise<Categories> {
    const categories = new Categories(owner);
    const home = await owner.ask(davMethods.home, { personal: [keyOf(labelsSubject(owner.guid))] });
    for (const { name, keyword } of labelsOf(home.personal?.[0])) categories.#keywords.set(name.toLowerCase(), keyword);
    return categories;
  }

  private constructor(owner: LabelOwner) {
    this.#owner = owner;
  }

  keywordOf(category: string): string {
    const name = category.trim().slice(0, labelLimits.nameCharacters).toWellFormed().trim();
    const known = this.#keywords.get(name.toLowerCase());
    if (known !== undefined) return known;
    const keyword = keywordFor(name);
    // The user may have renamed the label since an earlier import.
    if (this.#keywords.values().some((each) => each === keyword)) return keyword;
    if (this.#keywords.size < labelLimits.labels) {
      this.#keywords.set(name.toLowerCase(), keyword);
      this.#unsaved.set(keyword, name);
    } else if (this.unlabelled.size < labelLimits.labels) this.unlabelled.add(name);
    return keyword;
  }

  /** Creates the labels of the new keywords. */
  async save(): Promise<void> {
    const subject = keyOf(labelsSubject(this.#owner.guid));
    for (const [keyword, name] of this.#unsaved) {
      const turn = (this.#keywords.size - this.#unsaved.size) % COLOURS.length;
      const [, colour] = COLOURS.find(([pattern]) => pattern.test(name)) ?? COLOURS[turn] ?? COLOURS[0];
      await this.#owner.ask(davMethods.changePersonal, {
        subject,
        properties: { [keyword]: storedLabel({ name, colour }) },
      });
      this.#unsaved.delete(keyword);
    }
  }
}

/** Readable in IMAP clients where the name allows it. Different names get different keywords, in any order. */
function keywordFor(name: string): string {
  const lower = name.toLowerCase();
  if (/^[a-z\d]+(?: [a-z\d]+)*$/.test(lower) && !RESERVED.test(lower)) return lower.replaceAll(' ', '_');
  const words = lower
    .normalize('NFKD')
    .replace(/\p{M}/gu, '')
    .match(/[a-z\d]+/g) ?? ['label'];
  return `${words.join('_').slice(0, 50)}_${sha256(Buffer.from(lower)).toString('hex', 0, 3)}`;
}
