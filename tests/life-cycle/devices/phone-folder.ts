/** A phone's copy of one folder, its changes that the server has yet to acknowledge, and its part of a Sync. */
import type { Xml } from '../../../src/activesync/testing/xml.ts';
import { deviceXml, type Fields, fieldsInXml, type ItemClass, labelOf, shown, tags } from './items.ts';
import { demand, GONE, type Ledger, type Write } from './ledger.ts';

export interface Habits {
  readonly name: string;
  readonly ledger: Ledger;
  readonly windowSize: number;
  readonly deletesAsMoves: boolean;
  readonly sendsUids: boolean;
  /** The FilterType of each class. */
  readonly filters: Partial<Record<ItemClass, number | undefined>>;
}

export interface Copy {
  /** The ServerId, or the ClientId until an Add is acknowledged. */
  readonly id: string;
  fields: Fields;
  /** When the request that brought this version was first sent. */
  readonly knownAt: number;
}

/** As on phones, a later edit joins the item's command, also if that has been sent already. */
interface Command {
  kind: 'Add' | 'Change' | 'Delete';
  readonly copy: Copy;
  edited: Fields;
  unsent: Fields | undefined;
  readonly writes: Write[];
}

const CLASSES: Readonly<Record<string, ItemClass>> = {
  7: 'Tasks',
  8: 'Calendar',
  9: 'Contacts',
  13: 'Calendar',
  14: 'Contacts',
  15: 'Tasks',
};
const DEFAULT_LABELS: Readonly<Record<string, string>> = { 2: 'INBOX', 7: 'default', 8: 'default', 9: 'default' };

export class PhoneFolder {
  readonly id: string;
  readonly type: string;
  readonly itemClass: ItemClass;
  readonly copies = new Map<string, Copy>();
  name = '';
  parentId = '0';
  isDue = true;
  /** When the request that brought its key was first sent. */
  keyedAt = 0;
  #askedAt: number | undefined;
  #key = '0';
  #clientIds = 0;
  readonly #commands = new Map<string, Command>();
  readonly #phone: Habits;

  constructor(phone: Habits, id: string, type: string) {
    [this.#phone, this.id, this.type] = [phone, id, type];
    this.itemClass = CLASSES[type] ?? 'Email';
  }

  get label(): string {
    return DEFAULT_LABELS[this.type] ?? labelOf(this.name);
  }

  hasCommand({ id }: Copy): boolean {
    return this.#commands.has(id);
  }

  isAdding({ id }: Copy): boolean {
    return this.#commands.get(id)?.kind === 'Add';
  }

  /** A ClientId is unique only within a request, so it starts again with each key. */
  add(fields: Fields): void {
    const copy = { id: String(++this.#clientIds), fields, knownAt: this.#phone.ledger.now() };
    this.copies.set(copy.id, copy);
    this.#queue('Add', copy, { ...fields, place: this.label });
  }

  change(copy: Copy, edited: Fields): void {
    copy.fields = { ...copy.fields, ...edited };
    this.#queue(this.isAdding(copy) ? 'Add' : 'Change', copy, edited);
  }

  delete(copy: Copy): void {
    const isMove = this.itemClass === 'Email' && this.#phone.deletesAsMoves && this.type !== '4';
    this.copies.delete(copy.id);
    this.#queue('Delete', copy, { place: isMove ? 'Trash' : GONE });
  }

  /** Drops all that it has, as after status 3. */
  reset(): void {
    for (const { writes } of this.#commands.values()) for (const write of writes) this.#phone.ledger.end(write, false);
    this.#commands.clear();
    this.copies.clear();
    [this.#key, this.#askedAt, this.isDue] = ['0', undefined, true];
  }

  request(): string {
    const { ledger, filters, windowSize, deletesAsMoves } = this.#phone;
    this.#askedAt ??= ledger.now();
    const start = tags({ SyncKey: this.#key, CollectionId: this.id });
    if (this.#key === '0') return tags({ Collection: start });
    const Options = this.itemClass === 'Contacts' ? undefined : tags({ FilterType: filters[this.itemClass] });
    const Commands = Array.from(this.#commands.values(), (command) => this.#send(command)).join('') || undefined;
    const rest = { DeletesAsMoves: Number(deletesAsMoves), GetChanges: '', WindowSize: windowSize, Options, Commands };
    return tags({ Collection: start + tags(rest) });
  }

  /** `collection` is absent if the server has nothing to say. Returns the number of the server's commands. */
  accept(collection: Xml | undefined): number {
    const [askedAt = 0, isFirst] = [this.#askedAt, this.#key === '0'];
    const isSilent = collection === undefined;
    demand(!isSilent || (!isFirst && this.#commands.size === 0), 'status', `${this.name} has got no new key`);
    this.isDue = isFirst || collection?.text('MoreAvailable') !== undefined;
    this.#askedAt = undefined;
    if (isSilent) return 0;
    [this.#key, this.keyedAt] = [collection.text('SyncKey') ?? '', askedAt];
    if (!isFirst) {
      for (const command of this.#commands.values()) this.#conclude(command, collection, askedAt);
      this.#commands.clear();
      this.#clientIds = 0;
    }
    const kinds = ['Delete', 'SoftDelete', 'Add', 'Change'];
    const commands = kinds.flatMap((kind) => collection.all(`Commands/${kind}`).map((xml) => ({ kind, xml })));
    demand(commands.length <= this.#phone.windowSize, 'status', `${this.name} has got more than its window`);
    for (const { kind, xml } of commands) this.#apply(kind, xml, askedAt);
    return commands.length;
  }

  #queue(kind: Command['kind'], copy: Copy, values: Fields): void {
    const { edited, unsent, writes = [] } = this.#commands.get(copy.id) ?? {};
    const merged = { edited: { ...edited, ...values }, unsent: { ...(kind !== 'Delete' && unsent), ...values } };
    this.#commands.set(copy.id, { kind, copy, ...merged, writes });
    this.isDue = true;
  }

  #send(command: Command): string {
    const [{ kind, copy, edited, unsent, writes }, { ledger, name, sendsUids }] = [command, this.#phone];
    const from = kind === 'Delete' ? this.label : undefined;
    if (unsent) writes.push(ledger.begin(name, labelOf(copy.fields['title']), unsent, from));
    command.unsent = undefined;
    const data = deviceXml(this.itemClass, this.itemClass === 'Email' ? edited : copy.fields, sendsUids);
    const id = kind === 'Add' ? { ClientId: copy.id } : { ServerId: copy.id };
    return tags({ [kind]: tags({ ...id, ApplicationData: kind === 'Delete' ? undefined : data }) });
  }

  #conclude({ kind, copy, writes }: Command, collection: Xml, askedAt: number): void {
    const idName = kind === 'Add' ? 'ClientId' : 'ServerId';
    const response = collection.all(`Responses/${kind}`).find((each) => each.text(idName) === copy.id);
    const status = response?.text('Status') ?? (kind === 'Add' ? 'none' : '1');
    const { ledger } = this.#phone;
    const isFolderGone = status === '8' && ledger.isDeletedSince(this.label, copy.knownAt);
    const isExplained = status === '1' || isFolderGone || (['7', '8'].includes(status) && this.#isDisturbed(copy));
    demand(isExplained, 'status', `${kind} of ${copy.fields['title']} has status ${status} without a reason`);
    // A Delete replaces the Change that was sent before it. With an outdated id, it has no effect and no status.
    const isOutdated = this.itemClass !== 'Email' && ledger.hasNewId(labelOf(copy.fields['title']), copy.knownAt);
    const deletion = isOutdated ? undefined : writes.at(-1);
    for (const write of writes) ledger.end(write, status === '1' && (kind !== 'Delete' || write === deletion));
    if (kind !== 'Add') return;
    const id = response?.text('ServerId') ?? '';
    this.copies.delete(copy.id);
    demand(!this.copies.has(id), 'ids', `${copy.fields['title']} has got the id of another item`);
    if (status === '1') this.copies.set(id, { id, fields: copy.fields, knownAt: askedAt });
  }

  #apply(kind: string, command: Xml, knownAt: number): void {
    const id = command.text('ServerId') ?? '';
    const earlier = this.copies.get(id);
    const state = earlier ? 'has' : 'lacks';
    demand((kind === 'Add') === (earlier === undefined), 'ids', `${kind} for ${id}, which ${this.name} ${state}`);
    if (kind.endsWith('Delete')) return void this.copies.delete(id);
    const fields = fieldsInXml(this.itemClass, command.one('ApplicationData'), earlier?.fields);
    demand(!earlier || this.#isDisturbed(earlier), 'echo', `Nobody else has changed ${shown(fields)}`);
    this.copies.set(id, { id, fields, knownAt });
  }

  #isDisturbed({ fields, knownAt }: Copy): boolean {
    const { ledger, name } = this.#phone;
    const own = labelOf(fields['title']);
    // The copies of a message share the details of its flag, so the phone's change of one is news for the others.
    return ledger.mayHaveCopies(own) || ledger.isDisturbed(name, knownAt, (label) => label === own);
  }
}
