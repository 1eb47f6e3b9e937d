/** A phone, written from [MS-ASCMD]. It says what it would send next, and the stage decides what becomes of that. */
import type { CommandName } from '../../../src/activesync/core/command-names.ts';
import type { Response, TestDevice } from '../../../src/activesync/testing/test-device.ts';
import type { Xml } from '../../../src/activesync/testing/xml.ts';
import { FRIEND } from '../world/names.ts';
import { type Fields, type ItemClass, labelOf, tags } from './items.ts';
import { demand, GONE, isFolderLabel, type Write } from './ledger.ts';
import { type Copy, type Habits, PhoneFolder } from './phone-folder.ts';

export interface Exchange {
  readonly command: CommandName;
  readonly body: string;
  readonly accept: (response: Response) => void;
}

/** A request other than Sync. It is repeated until it has a response, and `accept` says whether that is a success. */
interface Errand {
  readonly command: CommandName;
  readonly label: string;
  readonly values: Fields;
  /** It changes more than the phone expects, which is then no echo. */
  readonly causesNews: boolean;
  readonly body: () => string;
  readonly accept: (response: Response) => boolean;
  write?: Write;
}

const OUTBOX = '6';
const USER_TYPES = { Email: '12', Calendar: '13', Contacts: '14', Tasks: '15' };

/** A deleted mail folder that still has subfolders. Its id derives from its name. */
const isPlaceholder = (folderId: string): boolean => folderId.startsWith('N');

export class Phone {
  readonly habits: Habits;
  readonly device: TestDevice;
  readonly folders = new Map<string, PhoneFolder>();
  /** The ids of the folders for which Sync has had something, and 'hierarchy' for FolderSync. */
  readonly news = new Set<string>();
  needsFolderSync = true;
  /** Its last quiet point. */
  checkedAt = 0;
  readonly #errands: Errand[] = [];
  #key = '0';
  /** When the FolderSync that brought the present hierarchy was first sent. */
  #listedAt = 0;
  #askedAt: number | undefined;

  constructor(device: TestDevice, habits: Habits) {
    [this.device, this.habits] = [device, habits];
  }

  /** A phone changes its folders only when its earlier changes are through. */
  get hasErrands(): boolean {
    return this.#errands.length > 0;
  }

  next(): Exchange | undefined {
    const [errand] = this.#errands;
    if (this.needsFolderSync && errand?.write === undefined) return this.#folderSync();
    if (errand !== undefined) return this.#run(errand);
    const due = [...this.folders.values()].filter(({ isDue }) => isDue);
    if (due.length === 0) return undefined;
    const body = tags({ Collections: due.map((folder) => folder.request()).join('') });
    return { command: 'Sync', body, accept: (response) => this.#acceptSync(due, response) };
  }

  refresh(): void {
    this.needsFolderSync = true;
    for (const folder of this.folders.values()) folder.isDue = true;
  }

  send(label: string, sender: string): void {
    const Mime = `From: ${sender}\r\nTo: ${FRIEND}\r\nSubject: ${label}\r\n\r\nText\r\n`;
    const body = () => tags({ ClientId: label, SaveInSentItems: '', Mime });
    const { ledger, name } = this.habits;
    const writtenAt = ledger.now();
    const accept = ({ isEmpty, status }: Response): boolean => {
      // 118: MessagePreviouslySent. 120: a restore has brought it back as waiting, so it is reported instead of sent.
      const isReported = status === 120 && ledger.setBackAt > writtenAt;
      demand(isEmpty || status === 118 || isReported, 'status', `SendMail has status ${status}`);
      // The phone keeps such a message, so the server deletes the draft.
      if (isReported) ledger.end(ledger.begin(name, label, { place: GONE }), false);
      return !isReported;
    };
    this.#errands.push({
      command: 'SendMail',
      label,
      values: { place: 'Sent', read: '1', flagged: '0' },
      causesNews: true,
      body,
      accept,
    });
  }

  /** The next Sync brings the Delete and the Add. */
  move({ id, fields, knownAt }: Copy, source: PhoneFolder, target: PhoneFolder): void {
    const label = labelOf(fields['title']);
    const seenAt = this.#listedAt;
    let attempts = 0;
    const body = (): string => {
      attempts += 1;
      return tags({ Move: tags({ SrcMsgId: id, SrcFldId: source.id, DstFldId: target.id }) });
    };
    const accept = ({ status }: Response): boolean => {
      const isMeant = (each: string) => each === label || isFolderLabel(each);
      const hasReason =
        attempts > 1 || this.habits.ledger.isDisturbed(write(), knownAt, isMeant) || this.#isOutdated(seenAt);
      // A collection cannot have two objects with one UID.
      const isTaken = status === 5 && source.itemClass !== 'Email' && this.habits.ledger.mayHaveCopies(label);
      const isExplained = status === 3 || isTaken || (hasReason && (status === 1 || status === 2));
      demand(isExplained, 'status', `MoveItems has status ${status}`);
      source.isDue = target.isDue = true;
      return status === 3;
    };
    const values = { place: target.label };
    const errand: Errand = { command: 'MoveItems', label, values, causesNews: true, body, accept };
    const write = (): string => errand.write?.by ?? '';
    this.#errands.push(errand);
  }

  createFolder(itemClass: ItemClass, name: string, parent: PhoneFolder | undefined): void {
    const [ParentId, Type] = [parent?.id ?? '0', USER_TYPES[itemClass]];
    const values = { title: name, place: parent?.label ?? '' };
    this.#editFolders('FolderCreate', name, values, { ParentId, DisplayName: name, Type }, (response) =>
      this.#addFolder(response.text('ServerId') ?? '', Type, name, ParentId),
    );
  }

  placeFolder(folder: PhoneFolder, name: string, parent: PhoneFolder | undefined): void {
    const request = { ServerId: folder.id, ParentId: parent?.id ?? '0', DisplayName: name };
    const place = isPlaceholder(folder.id) ? GONE : (parent?.label ?? '');
    this.#editFolders('FolderUpdate', name, { title: name, place }, request, () =>
      Object.assign(folder, { name, parentId: request.ParentId }),
    );
  }

  deleteFolder(folder: PhoneFolder): void {
    this.#editFolders('FolderDelete', folder.name, { place: GONE }, { ServerId: folder.id }, () => {
      for (const each of this.subtreeOf(folder)) this.#dropFolder(each);
    });
  }

  subtreeOf(top: PhoneFolder): PhoneFolder[] {
    const children = [...this.folders.values()].filter(({ parentId }) => parentId === top.id);
    return [top, ...children.flatMap((child) => this.subtreeOf(child))];
  }

  #run(errand: Errand): Exchange {
    const [{ command, label, values, causesNews }, { ledger, name }] = [errand, this.habits];
    const by = causesNews ? `${name} ${ledger.now()}` : name;
    errand.write ??= ledger.begin(by, label, values);
    const { write } = errand;
    write.isMoveItems = command === 'MoveItems';
    const accept = (response: Response): void => {
      this.#errands.shift();
      ledger.end(write, errand.accept(response));
    };
    return { command, body: errand.body(), accept };
  }

  #editFolders(command: CommandName, name: string, values: Fields, request: Fields, apply: (response: Xml) => void) {
    // A FolderSync may come between the user's change and its request.
    const seenAt = this.#listedAt;
    const accept = (response: Response): boolean => {
      const { status = 0 } = response;
      if (status === 9) this.#startAgain();
      else if (status === 1) {
        this.#key = response.text('SyncKey') ?? '';
        apply(response);
      } else demand([4, 5].includes(status) && this.#isOutdated(seenAt), 'status', `${command} has status ${status}`);
      this.needsFolderSync ||= status !== 1;
      return status === 1;
    };
    const body = () => tags({ SyncKey: this.#key, ...request });
    const label = labelOf(name);
    // A calendar with events and tasks is two folders with one name.
    const hasTwin = [...this.folders.values()].filter((each) => each.label === label).length > 1;
    const causesNews = hasTwin || isPlaceholder(request['ServerId'] ?? '');
    this.#errands.push({ command, label, values, causesNews, body, accept });
  }

  #folderSync(): Exchange {
    this.#askedAt ??= this.habits.ledger.now();
    const accept = (response: Response): void => {
      const askedAt = this.#askedAt ?? 0;
      this.#askedAt = undefined;
      if (response.status === 9) return this.#startAgain();
      demand(response.status === 1, 'status', `FolderSync has status ${response.status}`);
      for (const kind of ['Add', 'Update', 'Delete'])
        for (const change of response.all(`Changes/${kind}`)) this.#applyFolderChange(kind, change);
      [this.#key, this.#listedAt, this.needsFolderSync] = [response.text('SyncKey') ?? '', askedAt, false];
    };
    return { command: 'FolderSync', body: tags({ SyncKey: this.#key }), accept };
  }

  #applyFolderChange(kind: string, change: Xml): void {
    const [id = '', type = '', name = '', parentId = ''] = ['ServerId', 'Type', 'DisplayName', 'ParentId'].map((each) =>
      change.text(each),
    );
    demand(this.#key === '0' || this.#isOutdated(), 'echo', `Nobody else has changed the folders: ${kind} ${name}`);
    this.news.add('hierarchy');
    if (kind === 'Add') return this.#addFolder(id, type, name, parentId);
    const folder = this.folders.get(id);
    demand(folder !== undefined, 'ids', `${kind} for the folder ${id}, which the phone lacks`);
    if (kind === 'Delete') this.#dropFolder(folder);
    else Object.assign(folder, { name, parentId });
  }

  #addFolder(id: string, type: string, name: string, parentId: string): void {
    demand(!this.folders.has(id), 'ids', `Add for the folder ${name}, which the phone has`);
    if (type !== OUTBOX)
      this.folders.set(id, Object.assign(new PhoneFolder(this.habits, id, type), { name, parentId }));
  }

  #dropFolder(folder: PhoneFolder): void {
    folder.reset();
    this.folders.delete(folder.id);
  }

  #startAgain(): void {
    demand(this.habits.ledger.setBackAt > this.#listedAt, 'resync', 'The folders have status 9 without a loss');
    for (const folder of this.folders.values()) this.#dropFolder(folder);
    for (const errand of this.#errands.splice(0))
      if (errand.command === 'SendMail') this.#errands.push(errand);
      else if (errand.write) this.habits.ledger.end(errand.write, false);
    [this.#key, this.needsFolderSync] = ['0', true];
    this.news.add('hierarchy');
  }

  #acceptSync(asked: readonly PhoneFolder[], response: Response): void {
    const collections = new Map(response.all('Collection').map((each) => [each.text('CollectionId'), each]));
    if (collections.size === 0 && response.status !== undefined) return this.#listAgain(response.status);
    for (const folder of asked) {
      const collection = collections.get(folder.id);
      const status = Number(collection?.text('Status') ?? 1);
      if (status === 3) {
        demand(this.habits.ledger.setBackAt > folder.keyedAt, 'resync', `${folder.name} has status 3 without a loss`);
        folder.reset();
      } else if (status !== 1) this.#listAgain(status);
      if (status !== 1 || folder.accept(collection) > 0) this.news.add(folder.id);
    }
  }

  #listAgain(status: number): void {
    demand(status === 8 || status === 12, 'status', `Sync has status ${status}`);
    demand(this.#isOutdated(), 'resync', `Sync has status ${status}, and nobody else has changed the folders`);
    this.needsFolderSync = true;
  }

  #isOutdated(since = this.#listedAt): boolean {
    return this.habits.ledger.isDisturbed(this.habits.name, since, isFolderLabel);
  }
}
