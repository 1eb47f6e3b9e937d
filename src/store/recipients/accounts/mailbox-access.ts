/**
 * Access to a mailbox without its password: delegates, who have full access to it and log in with their own, and its
 * owner's devices, each with an app password or a passkey. A shared mailbox is one that has delegates only.
 */

import { present as mustBe } from '../../../base/assert.ts';
import { Problem } from '../../../base/problem.ts';
import type { Random } from '../../../base/random.ts';
import { ROOM_MAIL_AGE_LIMIT_MS } from '../../../settings/mailbox-settings.ts';
import type { ChangePort } from '../../change-port.ts';
import type { Fact } from '../../facts.ts';
import { mailboxOrProblem, planMailbox } from '../../folders/plan-folders.ts';
import { MAX_APP_PASSWORDS, MAX_DELEGATES, MAX_DEVICE_NAME_CHARACTERS, MAX_PASSKEYS } from '../../limits.ts';
import type { ChangeSource, Mailbox } from '../../mail-types.ts';
import { planMailboxSettings } from '../../mailbox-settings/plan-settings.ts';
import type { PlanContext } from '../../plan-context.ts';
import { planSignInRevocation } from '../../sign-in/plan-sign-in.ts';
import { refuseExpected } from '../address-claims.ts';
import type { AppPassword, Passkey } from './access-facts.ts';
import { hashOfAppPassword, newAppPassword } from './app-password-text.ts';
import { planEndOfSessions } from './plan-account.ts';
import { planCredentialMark, unsuspended } from './suspensions.ts';

/** Changes throw Problem('MailboxNotFound'), and the Problems that their comments list. */
export interface MailboxAccess {
  isShared(mailboxId: number): boolean;
  /** Throws the Problems of MailStore.createMailbox. */
  createShared(names: Pick<Mailbox, 'address' | 'displayName'>, isRoom?: boolean): Promise<Mailbox>;
  /** A mailbox that becomes shared loses its passwords and passkeys, and its owner's sessions end. */
  setShared(mailboxId: number, isShared: boolean): Promise<void>;

  /** The GUIDs of the delegates' mailboxes or groups, which may be in any storage group. */
  delegates(mailboxId: number): readonly string[];
  isDelegate(mailboxId: number, userGuid: string): boolean;
  /** Those with read-only access. */
  readers(mailboxId: number): readonly string[];
  /**
   * A user or group has one kind of access, or none. Records nothing if it is unchanged.
   * Problem('OwnerHasAllRights' | 'TooManyDelegates')
   */
  setAccess(mailboxId: number, userGuid: string, access: 'full' | 'read' | null): Promise<void>;

  /**
   * `openTo` returns the ids of the mailboxes that the user may open, and `sendableBy` those of the mailboxes and
   * groups that the user may send as.
   */
  openTo(userGuid: string): readonly number[];
  sendableBy(userGuid: string): readonly number[];
  readableBy(userGuid: string): readonly number[];
  /** The ids of the mailboxes on whose behalf one of these users or groups may send. */
  representedBy(guids: readonly string[]): readonly number[];

  appPasswords(mailboxId: number): readonly AppPassword[];
  /** Both leave out the suspended ones (suspensions.ts). */
  validAppPasswords(mailboxId: number): readonly AppPassword[];
  validPasskeys(mailboxId: number): readonly Passkey[];
  /**
   * `password` cannot be shown again, because only its hash is stored.
   * Problem('MailboxIsShared' | 'AppPasswordNameInvalid' | 'AppPasswordExists' | 'TooManyAppPasswords')
   */
  addAppPassword(
    mailboxId: number,
    name: string,
    source?: ChangeSource,
  ): Promise<AppPassword & { readonly password: string }>;
  /** A null name removes all app passwords. Problem('AppPasswordNotFound') */
  removeAppPassword(mailboxId: number, name: string | null): Promise<void>;

  passkeys(mailboxId: number): readonly Passkey[];
  /** Problem('PasskeyRefused') */
  addPasskey(mailboxId: number, passkey: Omit<Passkey, 'createdMs'>, source?: ChangeSource): Promise<void>;
  /** A null name removes all passkeys. Problem('PasskeyNotFound') */
  removePasskey(mailboxId: number, name: string | null): Promise<void>;
}

export class StoredAccess implements MailboxAccess {
  readonly #port: ChangePort;
  readonly #random: Random;

  constructor(port: ChangePort, random: Random) {
    this.#port = port;
    this.#random = random;
  }

  get #rows() {
    return this.#port.state().queries.access;
  }

  isShared(mailboxId: number): boolean {
    return this.#rows.isShared(mailboxId);
  }

  createShared({ address, displayName }: Pick<Mailbox, 'address' | 'displayName'>, isRoom = false): Promise<Mailbox> {
    return this.#port.change((state) => {
      refuseExpected(state.queries, address);
      const fact = planMailbox(state, this.#random, { address, displayName, credential: null });
      const room = isRoom
        ? planMailboxSettings(state, fact.id, { isRoom, mailAgeLimitMs: ROOM_MAIL_AGE_LIMIT_MS })
        : [];
      this.#port.record([fact, { type: 'MailboxTypeSet', mailboxId: fact.id, isShared: true }, ...room]);
      return mustBe(state.queries.mailboxById(fact.id), 'The mailbox was just made');
    });
  }

  setShared(mailboxId: number, isShared: boolean): Promise<void> {
    return this.#change(mailboxId, (state) => planType(state, mailboxId, isShared));
  }

  delegates(mailboxId: number): readonly string[] {
    return this.#rows.delegatesOf(mailboxId);
  }

  isDelegate(mailboxId: number, userGuid: string): boolean {
    return this.#rows.isDelegate(mailboxId, userGuid);
  }

  readers(mailboxId: number): readonly string[] {
    return this.#port.state().queries.settings.of(mailboxId).readers ?? [];
  }

  setAccess(mailboxId: number, userGuid: string, access: 'full' | 'read' | null): Promise<void> {
    return this.#change(mailboxId, (state, mailbox) => planAccess(state, mailbox, userGuid, access));
  }

  readableBy(userGuid: string): readonly number[] {
    return this.#port.state().queries.memberships.readableBy(userGuid);
  }

  openTo(userGuid: string): readonly number[] {
    return this.#rows.openTo(userGuid);
  }

  sendableBy(userGuid: string): readonly number[] {
    return this.#port.state().queries.recipients.sendableBy(userGuid);
  }

  representedBy(guids: readonly string[]): readonly number[] {
    return this.#port.state().queries.settings.representedBy(guids);
  }

  appPasswords(mailboxId: number): readonly AppPassword[] {
    return this.#rows.appPasswordsOf(mailboxId);
  }

  validAppPasswords(mailboxId: number): readonly AppPassword[] {
    return unsuspended(this.#port.state(), mailboxId, 'AppPassword', this.appPasswords(mailboxId));
  }

  validPasskeys(mailboxId: number): readonly Passkey[] {
    return unsuspended(this.#port.state(), mailboxId, 'Passkey', this.passkeys(mailboxId));
  }

  async addAppPassword(
    mailboxId: number,
    name: string,
    source?: ChangeSource,
  ): Promise<AppPassword & { readonly password: string }> {
    const password = newAppPassword(this.#random);
    const hash = mustBe(hashOfAppPassword(password), 'It was just made as one');
    const added = { name: name.trim(), hash, createdMs: Math.floor(this.#port.state().wallMs) };
    await this.#change(
      mailboxId,
      (state, mailbox) => {
        this.#checkNew(mailbox, added.name);
        const mark = planCredentialMark(state, mailboxId, { kind: 'AppPassword', name: added.name }, source);
        return [...mark, { type: 'AppPasswordAdded', mailboxId, ...added }];
      },
      source,
    );
    return { ...added, password };
  }

  removeAppPassword(mailboxId: number, name: string | null): Promise<void> {
    return this.#change(mailboxId, (_state, { address }) => {
      const found = this.appPasswords(mailboxId).filter((each) => name === null || isSameName(each.name, name));
      if (found.length > 0 || name === null) return removalsOf(mailboxId, found);
      const state = `${address} has none of that name. Look at the list of its app passwords.`;
      throw new Problem('AppPasswordNotFound', `Cannot remove the app password ${JSON.stringify(name)}: ${state}`);
    });
  }

  passkeys(mailboxId: number): readonly Passkey[] {
    return this.#rows.passkeysOf(mailboxId);
  }

  addPasskey(mailboxId: number, passkey: Omit<Passkey, 'createdMs'>, source?: ChangeSource): Promise<void> {
    return this.#change(
      mailboxId,
      (state) => {
        const name = passkey.name.trim();
        const fault = this.isShared(mailboxId)
          ? 'it is a shared mailbox'
          : passkeyFault(this.passkeys(mailboxId), name);
        if (fault !== undefined) throw new Problem('PasskeyRefused', `Cannot add the passkey: ${fault}.`);
        const mark = planCredentialMark(state, mailboxId, { kind: 'Passkey', name }, source);
        return [...mark, { type: 'PasskeyAdded', mailboxId, ...passkey, name, createdMs: Math.floor(state.wallMs) }];
      },
      source,
    );
  }

  removePasskey(mailboxId: number, name: string | null): Promise<void> {
    return this.#change(mailboxId, (_state, { address }) => {
      const found = this.passkeys(mailboxId).filter((each) => name === null || isSameName(each.name, name));
      if (found.length > 0 || name === null) return passkeyRemovalsOf(mailboxId, found);
      const state = `${address} has none of that name. Look at the list of its passkeys.`;
      throw new Problem('PasskeyNotFound', `Cannot remove the passkey ${JSON.stringify(name)}: ${state}`);
    });
  }

  #checkNew({ id, address }: Mailbox, name: string): void {
    const refusal = (code: string, why: string) =>
      new Problem(code, `Cannot create an app password for ${address}: ${why}`);
    const existing = this.appPasswords(id);
    if (this.isShared(id)) throw refusal('MailboxIsShared', 'it is a shared mailbox. Create one for a user of it.');
    if (!isName(name)) {
      const wanted = `one line of 1 to ${MAX_DEVICE_NAME_CHARACTERS} characters`;
      throw refusal('AppPasswordNameInvalid', `the name must be ${wanted}. Choose another.`);
    }
    if (existing.some((each) => isSameName(each.name, name)))
      throw refusal('AppPasswordExists', `one is called ${JSON.stringify(name)}. Remove it, or choose another name.`);
    if (existing.length >= MAX_APP_PASSWORDS)
      throw refusal('TooManyAppPasswords', `it has ${MAX_APP_PASSWORDS} already. Remove one first.`);
  }

  #change(
    mailboxId: number,
    plan: (state: PlanContext, mailbox: Mailbox) => readonly Fact[],
    source?: ChangeSource,
  ): Promise<void> {
    return this.#port.change((state) => {
      const facts = plan(state, mailboxOrProblem(state, mailboxId));
      if (facts.length > 0) this.#port.record(facts, source);
    });
  }
}

function planAccess(state: PlanContext, owner: Mailbox, userGuid: string, access: 'full' | 'read' | null): Fact[] {
  const { id: mailboxId, address, guid } = owner;
  const settings = state.queries.settings.of(mailboxId);
  const [delegates, readers] = [state.queries.access.delegatesOf(mailboxId), settings.readers ?? []];
  const before = delegates.includes(userGuid) ? 'full' : readers.includes(userGuid) ? 'read' : null;
  if (before === access) return [];
  const cannot = `Cannot grant access to ${address}`;
  if (guid === userGuid) throw new Problem('OwnerHasAllRights', `${cannot}: that is its owner. Name another user.`);
  if (before === null && delegates.length + readers.length >= MAX_DELEGATES)
    throw new Problem('TooManyDelegates', `${cannot}: ${MAX_DELEGATES} users have it already. Remove one first.`);
  const kinds = [before, access];
  // An empty list stays, so that its record wakes the sessions of the last reader too (folders/listeners.ts).
  const next = access === 'read' ? [...readers, userGuid] : readers.filter((each) => each !== userGuid);
  return [
    ...(kinds.includes('full')
      ? [{ type: 'FullAccessSet', mailboxId, userGuid, isGranted: access === 'full' } as const]
      : []),
    ...(kinds.includes('read') ? planMailboxSettings(state, mailboxId, { ...settings, readers: next }) : []),
  ];
}

/** Returns no facts if the mailbox already has this type. */
export function planType(state: PlanContext, mailboxId: number, isShared: boolean): readonly Fact[] {
  const { access } = state.queries;
  if (access.isShared(mailboxId) === isShared) return [];
  const type: Fact = { type: 'MailboxTypeSet', mailboxId, isShared };
  if (!isShared) return [type];
  const passwords = removalsOf(mailboxId, access.appPasswordsOf(mailboxId));
  const passkeys = passkeyRemovalsOf(mailboxId, access.passkeysOf(mailboxId));
  const ended = [...planEndOfSessions(state, mailboxId), ...planSignInRevocation(state, mailboxId)];
  return [type, { type: 'CredentialSet', mailboxId, credential: null }, ...passwords, ...passkeys, ...ended];
}

function removalsOf(mailboxId: number, passwords: readonly AppPassword[]): Fact[] {
  return passwords.map(({ name }) => ({ type: 'AppPasswordRemoved', mailboxId, name }));
}

function passkeyRemovalsOf(mailboxId: number, passkeys: readonly Passkey[]): Fact[] {
  return passkeys.map(({ id }) => ({ type: 'PasskeyRemoved', mailboxId, id }));
}

/** Why a passkey with this name cannot be added to the `existing` ones. */
function passkeyFault(existing: readonly Passkey[], name: string): string | undefined {
  if (!isName(name)) return `its name must be one line of 1 to ${MAX_DEVICE_NAME_CHARACTERS} characters`;
  if (existing.some((each) => isSameName(each.name, name)))
    return `one is called ${JSON.stringify(name)}. Remove it, or choose another name`;
  return existing.length < MAX_PASSKEYS ? undefined : `there are ${MAX_PASSKEYS} already. Remove one first`;
}

/** Names appear in lists, logs and terminals, so control characters are refused. */
function isName(name: string): boolean {
  const isPlain = name.isWellFormed() && !/[\p{Cc}\p{Zl}\p{Zp}]/u.test(name);
  return isPlain && name !== '' && name.length <= MAX_DEVICE_NAME_CHARACTERS;
}

function isSameName(one: string, other: string): boolean {
  const folded = (name: string): string => name.trim().normalize('NFC').toLowerCase();
  return folded(one) === folded(other);
}
