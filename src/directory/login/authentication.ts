/**
 * Authenticates logins. The active copy stores the hash, and this process checks the password. Hashing is slow, so it
 * is rationed (hash-scheduler.ts), and so are guesses (login-guard.ts). An unknown user costs the same as a known one.
 *
 * A user without a local password may have one in the user directory; a local one is never tried there. A correct
 * password is then recognised without hashing (known-logins.ts). An app password works for either kind, but only while
 * its owner could log in. A user with full access may open another mailbox (login-names.ts).
 */

import { present } from '../../base/assert.ts';
import { SingleFlight } from '../../base/async/single-flight.ts';
import { scaledMs } from '../../base/async/timeout-scale.ts';
import { type Cancel, type Clock, sleep } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { isProblem, temporaryProblem } from '../../base/problem.ts';
import type { Random } from '../../base/random.ts';
import type { Counts } from '../../base/shared/counts.ts';
import { type SharingOptions, unshared } from '../../base/shared/shared-state.ts';
import { call } from '../../base/wire/method.ts';
import type { CopyFinder } from '../../copy-api/client/copy-finder.ts';
import { mailMethods } from '../../copy-api/mailflow/mail-methods.ts';
import { canonicalAddress, canonicalDomain } from '../../mail/address.ts';
import type { LoginProtocol } from '../../settings/protocol-settings.ts';
import { hashOfAppPassword } from '../../store/recipients/accounts/app-password-text.ts';
import { askAllGroups, type KnownGroups } from '../known-groups.ts';
import { queryCandidates } from '../locator.ts';
import type { LimitedDomains } from '../user-directory/domain-capacity.ts';
import { mailboxOfUser } from '../user-directory/mailbox-of-user.ts';
import type { UserDirectory } from '../user-directory/user-directory.ts';
import { askAboutAccounts, askForChangedAccounts } from './account-requests.ts';
import { AccountWatch, type HeldAccount } from './account-watch.ts';
import { findDelegation } from './delegation.ts';
import { HashScheduler } from './hash-scheduler.ts';
import { splitImported } from './imported-credential.ts';
import { ImportedLogins, type ImportedLoginsOptions } from './imported-logins.ts';
import { KnownLogins } from './known-logins.ts';
import { accountKeyOf, LoginGuard, type LoginGuardOptions } from './login-guard.ts';
import { splitCredential } from './login-keys.ts';
import { byAppPassword, type Credential, hasPassword, isOpen, type LoginMailbox, namesOf } from './login-mailbox.ts';
import { splitNames, type TypedNames } from './login-names.ts';
import type { AcceptedLogin, LoginResult } from './login-result.ts';
import { type CurrentAddresses, OwnAddresses } from './own-addresses.ts';
import { PasswordCheck } from './password-check.ts';
import { MAX_PASSWORD_BYTES } from './password-hash.ts';
import { type FoundLogin, ScramLogins } from './scram-logins.ts';

/** The login interface that a front end's protocols use. */
export interface Logins {
  (request: LoginRequest): Promise<LoginResult>;
  /** SCRAM logins, which do not send the password. If absent, SCRAM is not offered. */
  readonly scram?: Pick<ScramLogins, 'isOffered' | 'begin'> | undefined;
  /**
   * Calls `end` when the login's account gets a new password, is locked or is removed, or when its app password or full
   * access is revoked. `login` must be the object that the login returned.
   */
  readonly watch?: ((login: LoginResult, end: () => void) => Cancel) | undefined;
  /** The user's current addresses. `login` must be the object that the login returned. */
  readonly addresses?: ((login: LoginResult) => Promise<CurrentAddresses>) | undefined;
}

export interface LoginRequest extends TypedNames {
  readonly password: string;
  readonly remoteAddress: string;
  /** The web page asks for the second factor itself. Elsewhere, a user who needs one must give an app password. */
  readonly isForPage?: boolean;
  /** The look-up of the user is repeated for as long as a failover may take. The password is still checked once. */
  readonly outlastsFailover?: boolean;
  /** The password is that of a web session, so it is no guess. */
  readonly isFromSession?: boolean;
}

export const authenticationLimits = {
  /** Hashes being computed: each takes one of the four threads of libuv's pool for about 60 ms. */
  maxConcurrentHashes: 2,
  /** Two at once would give a possible attacker both processors of a small machine. */
  maxFirstHashes: 1,
  /** Concurrent password checks at the user directory. */
  maxDirectoryChecks: 8,
  /**
   * The logins that may wait for their hash, in total and per address. Further ones get a temporary failure: they would
   * not have their turn before the login timeout.
   */
  maxWaitingHashes: 2_000,
  maxWaitingPerAddress: 500,
  /** How long a login waits for an active copy, and then for its answer. */
  waitForActiveMs: 3_000,
  /** With `outlastsFailover`: for how long a new look-up starts, and the pause before it. */
  failoverMs: 20_000,
  retryPauseMs: 250,
};

/** Longer than any valid address. */
const MAX_USER_CHARACTERS = 512;

export interface AuthenticatorOptions
  extends KnownGroups,
    Pick<ImportedLoginsOptions, 'checkImported'>,
    Pick<LoginGuardOptions, 'earlierAddresses' | 'limitsGuesses'>,
    SharingOptions {
  /** The domain for user names that have none. */
  readonly mainDomain?: string | undefined;
  /** The user directory. If absent, all passwords are local. */
  readonly people?: LimitedDomains & {
    readonly directory: UserDirectory;
    readonly acceptedDomains: readonly string[];
  };
  /** The key for hashes of passwords, which all front ends share. Without it, this one uses a private key. */
  readonly loginKey?: () => Buffer | undefined;
  /** Whether to offer SCRAM once all users have keys; false if absent. */
  readonly wantsScram?: () => boolean;
  /** Whether all users need a second factor; false if absent. */
  readonly requiresSecondFactor?: () => boolean;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

/** The mailbox's current hash if the password is right, false if it is wrong, or undefined if too many logins wait. */
type Checked = string | false | undefined;

export class Authenticator {
  readonly scram: ScramLogins;
  readonly accounts: AccountWatch;
  readonly #options: AuthenticatorOptions;
  readonly #guard: LoginGuard;
  readonly #known: KnownLogins;
  /** Concurrent logins with the same credentials share one password check, also with sibling processes. */
  readonly #checks = new SingleFlight<string, Checked>();
  readonly #checking: Counts;
  readonly #passwords: PasswordCheck;
  readonly #imported: ImportedLogins;
  /** Kept outside the results, because those pass through code that should not see hashes. */
  readonly #held = new WeakMap<LoginResult, readonly HeldAccount[]>();
  readonly #addresses = new WeakMap<LoginResult, OwnAddresses>();
  /** A separate scheduler: a directory that hangs must not delay local logins. */
  readonly #directoryTurns: HashScheduler;

  constructor(options: AuthenticatorOptions) {
    this.#options = options;
    const { sharedState = unshared } = options;
    this.#checking = sharedState.counts('password checks');
    const { maxDirectoryChecks: most } = authenticationLimits;
    const directoryLimits = { ...authenticationLimits, maxConcurrentHashes: most, maxFirstHashes: most };
    this.#directoryTurns = new HashScheduler(directoryLimits, sharedState.counts('directory checks'));
    this.#passwords = new PasswordCheck(authenticationLimits, options.random, sharedState.counts('hashes'));
    this.#imported = new ImportedLogins(options, authenticationLimits);
    const { wantsScram = () => false, clock, finders } = options;
    const ownKey = options.random.bytes(32);
    const loginKey = (): Buffer => options.loginKey?.() ?? ownKey;
    this.#guard = new LoginGuard({ ...options, key: loginKey });
    this.scram = new ScramLogins({
      ...options,
      guard: this.#guard,
      isWanted: wantsScram,
      find: (user) => this.#findKeys(user),
      canonical: (user) => canonicalAddress(this.#addressOf(user)),
      refuse: (remoteAddress) => this.#refuseExchange(remoteAddress),
      secret: loginKey,
    });
    this.#known = new KnownLogins({ key: loginKey, clock, finders });
    this.accounts = new AccountWatch({
      clock,
      logger: options.logger,
      requiresSecondFactor: options.requiresSecondFactor,
      ask: async (storageGroup, request) => {
        const finder = finders.find((each) => each.storageGroup === storageGroup);
        // A storage group that was removed has no accounts.
        return finder === undefined ? { version: -1, accounts: [] } : await askAboutAccounts(finder, request);
      },
      askForChanges: async (storageGroup, sinceVersion) => {
        const finder = finders.find((each) => each.storageGroup === storageGroup);
        return finder && (await askForChangedAccounts(finder, sinceVersion));
      },
    });
  }

  /** Implements `Logins.watch`. */
  watch(login: LoginResult, end: () => void): Cancel {
    const release = (): void => {
      for (const cancel of cancels) cancel();
    };
    const onChange = (): void => {
      release();
      end();
    };
    const accounts = this.heldBy(login);
    const cancels = accounts.map((account) => this.accounts.watch(account, onChange));
    for (const account of accounts)
      if (account.phc !== null && account.isSingleFactor) cancels.push(this.#known.keepDuringSession(account));
    return release;
  }

  /** The last step of every mechanism: refuses a disabled protocol, or else makes `watch` monitor that protocol. */
  forProtocol(login: LoginResult, protocol: LoginProtocol): LoginResult {
    if (login.outcome !== 'ok') return login;
    // A delegate submits mail in her own name, so the opened mailbox's SMTP setting does not apply.
    const applies = ({ userGuid }: HeldAccount): boolean => protocol !== 'SMTP' || userGuid === undefined;
    const accounts = this.heldBy(login).map((account) => (applies(account) ? { ...account, protocol } : account));
    if (accounts.some((account) => applies(account) && account.disabledProtocols?.includes(protocol))) {
      const { address: mailbox, delegate } = login;
      this.#options.logger.warn({ user: delegate?.address ?? mailbox, mailbox, protocol }, 'login: protocol disabled');
      return { outcome: 'disabled' };
    }
    this.#held.set(login, accounts);
    return login;
  }

  /** The user's own account, then any mailbox opened as a delegate, then the groups that give that access. */
  heldBy(login: LoginResult): readonly HeldAccount[] {
    return present(this.#held.get(login), 'Only a login that was accepted holds an account');
  }

  /** Implements `Logins.addresses`. */
  addresses(login: LoginResult): Promise<CurrentAddresses> {
    return present(this.#addresses.get(login), 'Only a login that was accepted has addresses').current();
  }

  /**
   * Admits a user who has presented a passkey. Like an app password, it works only while the owner could log in without
   * it.
   */
  async admit({ address, guid }: { address: string; guid: string }, remoteAddress: string): Promise<LoginResult> {
    const mailbox = await this.#find(address);
    const isOfDirectory = typeof mailbox === 'object' && mailbox.phc === null && !mailbox.access.isProviderOnly;
    const person = isOfDirectory ? await this.#askDirectory({ user: address, remoteAddress }, address) : mailbox;
    if (person === 'unavailable') return { outcome: 'unavailable' };
    if (!isOpen(person) || person?.access.guid !== guid) return await this.refuse(remoteAddress);
    return await this.#enter(person, undefined, true);
  }

  /** For a mailbox that is linked to a directory entry. It is no login, so it delays none. Problem('Busy') */
  async isEnabledInDirectory(
    { address, guid }: { address: string; guid: string },
    remoteAddress: string,
  ): Promise<boolean> {
    const person = await this.#askDirectory({ user: address, remoteAddress }, address);
    if (person === 'unavailable')
      throw temporaryProblem('Busy', 'Cannot check the account: the directory does not answer.');
    return person?.access.guid === guid;
  }

  /** Refuses a login whose proof the caller found wrong, with the same delay as a wrong password. */
  refuse(remoteAddress: string): Promise<LoginResult> {
    return this.#guard.refuse(remoteAddress);
  }

  /**
   * Opens the mailbox `wanted` (login-names.ts) for an authenticated user. A mailbox without access is refused like one
   * that does not exist.
   */
  async #enter(person: LoginMailbox, wanted: string | undefined, isForPage = false): Promise<LoginResult> {
    const isSingleFactor = person.appPassword === undefined;
    if (isSingleFactor && !isForPage && (person.access.needsSecondFactor || this.#options.requiresSecondFactor?.())) {
      this.#options.logger.warn({ user: person.address }, 'login: the user needs an app password');
      return { outcome: 'wrong' };
    }
    const opened = wanted === undefined ? person : await this.#find(this.#addressOf(wanted), person.access.guid);
    if (opened === 'unavailable') return { outcome: 'unavailable' };
    const { storageGroup, mailboxId, phc, isStillKnown, appPassword } = person;
    const own = {
      storageGroup,
      mailboxId,
      guid: person.access.guid,
      generation: person.access.generation,
      phc,
      isStillKnown,
      appPassword: appPassword?.hash,
      isSingleFactor,
      disabledProtocols: person.access.disabledProtocols,
    };
    const how = { outcome: 'ok', ...(appPassword && { appPassword: appPassword.name }) } as const;
    if (opened?.storageGroup === storageGroup && opened.mailboxId === mailboxId)
      return this.#hold({ ...how, ...namesOf(person) }, person, [own]);
    const right = opened === undefined ? 'denied' : await findDelegation(this.#options.finders, person, opened);
    if (right === 'undecided') return { outcome: 'unavailable' };
    if (opened === undefined || right === 'denied') {
      this.#options.logger.warn({ user: person.address, mailbox: opened?.address }, 'login: no access to that mailbox');
      return { outcome: 'wrong' };
    }
    const { disabledProtocols } = opened.access;
    const { path, userGuid, ...limit } = right;
    const access = { ...namesOf(opened), disabledProtocols, phc: null, userGuid, ...limit };
    const memberships = path.map(({ id, member, ...group }) => ({
      ...group,
      mailboxId: id,
      phc: null,
      userGuid: member,
    }));
    const login = { ...how, ...namesOf(opened), delegate: namesOf(person), ...limit };
    return this.#hold(login, person, [own, access, ...memberships]);
  }

  #hold(login: AcceptedLogin, person: LoginMailbox, accounts: readonly HeldAccount[]): LoginResult {
    this.#addresses.set(login, person.addresses);
    this.#held.set(login, accounts);
    return login;
  }

  /** Called when a finder has been added to `finders`. */
  onStorageGroup(finder: CopyFinder): void {
    this.#known.listenTo(finder);
    this.#guard.listenTo(finder);
  }

  /** Checks one login. `unavailable`: it cannot be checked at the moment. */
  async verify(request: LoginRequest): Promise<LoginResult> {
    if (Buffer.byteLength(request.password) > MAX_PASSWORD_BYTES) return this.#guard.refuse(request.remoteAddress);
    // This also runs for a wrong password, so that neither timing nor response distinguishes it from an unknown user.
    const result = await askAllGroups(this.#options, () => this.#verify(request), isWrong);
    if (result === 'undecided') return this.#guard.refuse(request.remoteAddress, 'unavailable');
    return isWrong(result) ? this.#guard.refuse(request.remoteAddress) : result;
  }

  /**
   * A SCRAM exchange cannot be repeated for a storage group that was missing, so the client gets a temporary failure.
   */
  async #refuseExchange(remoteAddress: string): Promise<LoginResult> {
    const { finders, catchUp } = this.#options;
    const asked = [...finders];
    const knewAll = (await catchUp?.()) !== false && finders.every((finder) => asked.includes(finder));
    return this.#guard.refuse(remoteAddress, knewAll ? 'wrong' : 'unavailable');
  }

  async #verify(request: LoginRequest): Promise<LoginResult> {
    const { user, mailbox } = splitNames(request);
    const person = await this.#identify({ ...request, user });
    if (person === 'unavailable') return { outcome: 'unavailable' };
    if (person === 'limited') return await this.#guard.refuseUnchecked(request.remoteAddress);
    return person === undefined ? { outcome: 'wrong' } : await this.#enter(person, mailbox, request.isForPage);
  }

  /** Finds the password's owner. A locked account fails as slowly as a wrong password, so a thief learns nothing. */
  async #identify(request: LoginRequest): Promise<LoginMailbox | undefined | 'unavailable' | 'limited'> {
    const address = this.#addressOf(request.user);
    const mailbox = await (request.outlastsFailover ? this.#findAcrossFailover(address) : this.#find(address));
    if (mailbox === 'unavailable') return mailbox;
    const { password, ...who } = request;
    const isAppPassword = hashOfAppPassword(password) !== undefined;
    // An app password cannot be guessed, so it works whatever others have tried.
    const device = isAppPassword ? await this.#byAppPassword(who, password, mailbox) : undefined;
    if (device === 'unavailable' || isOpen(device)) return device;
    const isForDirectory = !hasPassword(mailbox) && !isAppPassword && password !== '';
    const check = async (): Promise<LoginMailbox | undefined | 'unavailable'> => {
      const person = isForDirectory ? await this.#askDirectory(request, address) : undefined;
      return person === 'unavailable' || isOpen(person) ? person : await this.#byLocalPassword(request, mailbox);
    };
    if (request.isFromSession) return await check();
    const account = accountKeyOf(mailbox?.access.guid, address);
    return await this.#guard.attempt({ ...request, account, isForDirectory }, check);
  }

  /** That of a directory user works while the directory has the user enabled. */
  async #byAppPassword(who: Omit<LoginRequest, 'password'>, password: string, mailbox: LoginMailbox | undefined) {
    const own =
      hasPassword(mailbox) || mailbox?.access.isProviderOnly ? byAppPassword(mailbox, { password }) : undefined;
    if (hasPassword(mailbox) || isOpen(own)) return own;
    const person = await this.#askDirectory(who, this.#addressOf(who.user));
    return person === 'unavailable' ? person : byAppPassword(person, { password });
  }

  async #byLocalPassword(request: LoginRequest, mailbox: LoginMailbox | undefined) {
    const found = hasPassword(mailbox) && isOpen(mailbox) ? mailbox : undefined;
    const phc = await this.#check(request, found);
    if (phc === undefined) return 'unavailable';
    if (phc === false || found === undefined) return undefined;
    this.scram.noteLogin({ ...found, phc }, request.password);
    return found;
  }

  /** Without a password it only checks that the user is enabled. */
  async #askDirectory(
    { user, password, remoteAddress }: Omit<LoginRequest, 'password'> & { readonly password?: string },
    address: string,
  ): Promise<LoginMailbox | undefined | 'unavailable'> {
    const { people, finders, catchUp } = this.#options;
    if (people === undefined) return undefined;
    const { directory, ...domains } = people;
    const names = { user: user.trim(), address };
    // Only the password tells, in every kind of directory, whether an account is disabled, expired or has a new one.
    const ask = async () =>
      await (password === undefined ? directory.findEnabled?.(names) : directory.verify(names, password));
    try {
      const checked = await this.#directoryTurns.run(remoteAddress, async () => ({ result: await ask() }));
      if (checked === undefined) return 'unavailable';
      const { result: person } = checked;
      if (person === undefined || person === 'wrong') return undefined;
      // Without a password the directory has proved nothing, so no mailbox is created.
      const parts = { people: directory, ...domains, finders, catchUp, isElsewhere: password === undefined };
      const place = await mailboxOfUser({ ...parts, place: this.#options.place, purpose: 'login' }, person, address);
      if (place === 'unknown') return undefined;
      const mailbox = place === 'undecided' ? 'unavailable' : await this.#ask(place.finder, place.address);
      if (typeof mailbox !== 'object') return mailbox;
      // Refuse a mailbox with a local password, or the directory's password would open it under another login name.
      if (mailbox.phc !== null) return undefined;
      const isStillKnown = async (): Promise<boolean> => {
        const again = await ask();
        return typeof again === 'object' && again.identity === person.identity;
      };
      return { ...mailbox, isStillKnown };
    } catch (error) {
      if (!isProblem(error)) throw error;
      return 'unavailable';
    }
  }

  /** Trims the name, as phones add a space after it. Adds the main domain, which many scanners cannot send. */
  #addressOf(user: string): string {
    const { mainDomain } = this.#options;
    const name = user.trim();
    return name.includes('@') || name === '' || mainDomain === undefined
      ? name
      : `${name}@${canonicalDomain(mainDomain)}`;
  }

  async #findKeys(user: string): Promise<FoundLogin | undefined | 'unavailable'> {
    const mailbox = await this.#find(this.#addressOf(user));
    if (mailbox === 'unavailable' || !hasPassword(mailbox)) return mailbox === 'unavailable' ? mailbox : undefined;
    return isOpen(mailbox)
      ? { ...mailbox, guid: mailbox.access.guid, enter: (wanted) => this.#enter(mailbox, wanted) }
      : undefined;
  }

  /** Finds the user in the first storage group that has her. `unavailable`: one that might have her did not respond. */
  async #find(user: string, userGuid?: string): Promise<LoginMailbox | undefined | 'unavailable'> {
    if (user.length > MAX_USER_CHARACTERS) return undefined;
    const ask = (finder: CopyFinder) => this.#ask(finder, user, userGuid);
    const responses = await queryCandidates(
      this.#options.finders,
      [user],
      ask,
      (response) => typeof response === 'object',
    );
    const all = responses.filter((response) => typeof response === 'object');
    const known = all.find(hasPassword) ?? all[0];
    return known ?? (responses.includes('unavailable') ? 'unavailable' : undefined);
  }

  async #findAcrossFailover(user: string): Promise<LoginMailbox | undefined | 'unavailable'> {
    const { clock } = this.#options;
    const deadlineMs = clock.monotonicMs() + scaledMs(clock, authenticationLimits.failoverMs);
    for (;;) {
      const mailbox = await this.#find(user);
      if (mailbox !== 'unavailable' || clock.monotonicMs() >= deadlineMs) return mailbox;
      await sleep(clock, authenticationLimits.retryPauseMs);
    }
  }

  async #ask(finder: CopyFinder, user: string, userGuid?: string): Promise<LoginMailbox | undefined | 'unavailable'> {
    const copy = await finder.whenActive(authenticationLimits.waitForActiveMs);
    if (copy === undefined) return 'unavailable';
    try {
      const listVersion = finder.addresses.version;
      // The name is sent as typed, because the copy knows which forms of an address are equivalent.
      const { found } = await call(copy.rpc, mailMethods.credential, { address: user, userGuid });
      if (found === null) return undefined;
      const credential = found.phc === null ? { phc: null } : splitCredential(found.phc);
      const { mailboxId, address, others, access } = found;
      const addresses = new OwnAddresses(finder, { mailboxId, address, others, guid: access.guid }, listVersion);
      return { ...found, ...credential, storageGroup: finder.storageGroup, addresses };
    } catch (error) {
      if (!isProblem(error)) throw error;
      return 'unavailable';
    }
  }

  async #check({ password, remoteAddress }: LoginRequest, credential: Credential | undefined): Promise<Checked> {
    if (credential === undefined) return (await this.#passwords.isRight(password, undefined, remoteAddress)) && false;
    const proof = this.#known.proofOf(password, credential);
    if (this.#known.recognises(proof, credential)) return credential.phc;
    const key = proof.toString('hex');
    return await this.#checking.exclusively(key, async (hasWaited) => {
      if (hasWaited && (await this.#known.recognisesSoon(proof, credential))) return credential.phc;
      const phc = await this.#checks.run(key, () => this.#hash(password, credential, remoteAddress));
      // An imported hash is never remembered, so each login rehashes it until the new one is stored.
      if (phc) this.#known.seen(this.#known.proofOf(password, { ...credential, phc }), credential);
      return phc;
    });
  }

  async #hash(password: string, credential: Credential, remoteAddress: string): Promise<Checked> {
    if (splitImported(credential.phc)) return await this.#imported.check(password, credential, remoteAddress);
    return (await this.#passwords.isRight(password, credential.phc, remoteAddress)) && credential.phc;
  }
}

function isWrong({ outcome }: LoginResult): boolean {
  return outcome === 'wrong';
}
