/** The product with the mailboxes of the meeting model, and what the model remembers of the steps so far. */
import type { DavClient } from '../../../src/dav/front/dav-client.ts';
import { DEFAULT_CALENDAR } from '../../../src/mail/collection-names.ts';
import { withOldServer } from '../start-meetings.ts';
import { OPERATOR, STORAGE_GROUPS } from '../world/names.ts';
import { World } from '../world/world.ts';
import { EventText } from './calendar-text.ts';
import { PEOPLE, ROOMS, type Step, TEAM } from './steps.ts';

/** Each takes a minute, and a check waits ten for a removal that was undone at once. */
const MAX_ROUNDS = 15;

export interface Known {
  readonly organiser: string;
  /** Series' answers that were given while all was quiet, and that nothing may have taken back since. */
  readonly answers: Map<string, string>;
  /** Attendees who may lack the meeting although its organiser was told of no failure. */
  readonly mayLack: Set<string>;
  /** The organiser's mailbox may have lost all trace of it. */
  mayBeLost: boolean;
  /** Its UID was used again after that, so the new meeting need not know the former attendees. */
  readonly isReused: boolean;
  /** It began while no hub could tell its parties, so only its invitation can revive copies with the same UID. */
  readonly beganAlone: boolean;
  /** Only if it was imported: the parties whose files came later, and cannot tell that they are no longer invited. */
  readonly importedLate?: Set<string>;
}

/** What an attendee has written into a field of her copy. */
export interface OwnText {
  readonly who: string;
  readonly uid: string;
  /** Undefined for the series. */
  readonly id: number | undefined;
  readonly field: string;
  readonly value: string;
  /** The organiser's text that her copy had before. */
  readonly replaced: string;
  /** What the organiser's own copy had then, which is newer if mail was late or refused. */
  readonly organisers: string | undefined;
}

export interface OldVersion {
  readonly hour: number;
  readonly isCancelled: boolean;
}

/** A meeting on the old server. Once its organiser is imported, it is `Known`, and changes only here. */
export interface OldMeeting {
  readonly organiser: string;
  /** By attendee. */
  readonly answers: ReadonlyMap<string, string>;
  /** An attendee who has not sent her answer. */
  readonly silent: string | undefined;
  readonly days: number;
  /** By SEQUENCE. */
  readonly versions: OldVersion[];
}

export class Stage {
  readonly world = new World();
  readonly transcript: string[] = [];
  readonly meetings = new Map<string, Known>();
  readonly old = new Map<string, OldMeeting>();
  readonly locked = new Set<string>();
  /** Mailboxes whose script discards mail, or that filled up unknown to the hub, which then keeps their mail. */
  readonly missingMail = new Set<string>();
  /** Rooms whose address has a new mailbox, which earlier meetings do not know. */
  readonly recreated = new Set<string>();
  /** By storage group: the records that a lossy failover must keep, because the model relies on them. */
  readonly keptRecords = new Map<string, number>();
  ownTexts: OwnText[] = [];
  hasRule = false;
  isHubCutOff = false;
  /** A step may have kept mail from a calendar. */
  hasMailFaults = false;
  isQuiet = true;
  serial = 0;

  async start(): Promise<void> {
    await this.world.start(withOldServer);
    for (const [at, Identity] of [...PEOPLE, ...ROOMS].entries()) await this.create(Identity, STORAGE_GROUPS[at % 2]);
    await this.run('New-DistributionGroup', {
      Identity: TEAM,
      Members: PEOPLE.slice(-2),
      StorageGroup: STORAGE_GROUPS[0],
    });
    this.transcript.length = 0;
  }

  create(Identity: string, StorageGroup: string | undefined) {
    const kind = ROOMS.includes(Identity) ? { Room: true } : { Password: 'password-1' };
    return this.run('New-Mailbox', { Identity, StorageGroup, ...kind });
  }

  async run(command: string, parameters: Record<string, unknown>) {
    this.transcript.push(`${command} ${JSON.stringify(parameters)}`);
    const rows = await this.world.execute(OPERATOR, command, parameters);
    for (const { name, log } of this.world.groups) this.keptRecords.set(name, log.length);
    return rows;
  }

  /** Undefined while it is removed. */
  find(address: string) {
    return this.world.groups.flatMap((group) => {
      const mailbox = group.store.mailboxByAddress(address);
      return mailbox ? { group, guid: mailbox.guid } : [];
    })[0];
  }

  target(address: string, collection: { kind: 'calendar'; name: string } = DEFAULT_CALENDAR) {
    const guid = this.find(address)?.guid ?? '';
    return { user: { guid, address }, owner: guid, collection };
  }

  /** The target for the step's assistant, who is given access if she lacks it. Otherwise the owner acts herself. */
  async acting(target: ReturnType<Stage['target']>, { assistant }: Step): Promise<typeof target> {
    const [owner, { user }] = [target.user.address, this.target(assistant?.address ?? '')];
    if (!assistant || !user.guid || user.address === owner || target.collection.name !== DEFAULT_CALENDAR.name)
      return target;
    const { collections } = await this.call('home', { ...target, user });
    const grant = { Identity: owner, User: user.address };
    const share = { ...grant, Identity: `${owner}:/Calendar`, AccessRights: 'Editor' };
    if (!collections.some(({ kind, name }) => kind === 'calendar' && name === DEFAULT_CALENDAR.name))
      await (assistant.isDelegate
        ? this.run('Add-MailboxPermission', grant)
        : this.run('Add-MailboxFolderPermission', share));
    this.transcript.push(`  by ${user.address}`);
    return { ...target, user };
  }

  readonly call: DavClient['call'] = (name, request) => this.world.finish(this.world.dav.call(name, request));

  /** By UID, in all calendars. */
  async eventsOf(address: string) {
    const events = new Map<
      string,
      { name: string; etag: string; target: ReturnType<Stage['target']>; text: EventText }
    >();
    const home = this.find(address) && (await this.call('home', this.target(address)));
    for (const { kind, name: calendar } of home?.collections ?? []) {
      if (kind !== 'calendar') continue;
      const target = this.target(address, { kind, name: calendar });
      for (const { name, etag, text = '' } of (await this.call('query', { ...target, data: {} })).objects)
        events.set(/^UID:(\w+)/m.exec(text)?.[1] ?? '', { name, etag, target, text: new EventText(text) });
    }
    return events;
  }

  async settle(): Promise<void> {
    if (this.isHubCutOff) this.world.frontEnd.cutOffHub(false);
    this.isHubCutOff = false;
    await this.world.deliverWaitingMail();
    // A check that has failed pauses without writing to a log.
    for (let round = 0; this.world.groups.some(({ store }) => store.meetingChecks.open.size > 0); round++) {
      if (round === MAX_ROUNDS) throw new Error('Meeting checks are still open');
      await this.world.deliverWaitingMail();
    }
    this.isQuiet = true;
  }
}
