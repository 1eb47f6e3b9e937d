/** Handles the requests about web sessions, second factors and the OpenID provider (sign-in-methods.ts). */
import { Problem, temporaryProblem } from '../../../base/problem.ts';
import { handler, type RequestOf, type ResponseOf } from '../../../base/wire/method.ts';
import {
  signInMethods as methods,
  type OpenIdProvider,
  type SessionClaim,
  sessionDigest,
} from '../../../copy-api/accounts/sign-in-methods.ts';
import { isSamePassword } from '../../../directory/login/imported-credential.ts';
import { loadStepFinder } from '../../../directory/sign-in/totp.ts';
import { canonicalAddress } from '../../../mail/address.ts';
import type { Mailbox } from '../../../store/mail-types.ts';
import { endSessions, planCode, planEnrolment, planSession } from '../../../store/sign-in/plan-sign-in.ts';
import type { SignInFact } from '../../../store/sign-in/sign-in-facts.ts';
import { type CopyHandler, type CopyStore, committed, mailboxAt, type Served } from '../../committed.ts';
import { mailboxNamed, openAccount } from '../mail-handlers.ts';
import {
  isProviderOnly,
  linkedProvider,
  liveSessions,
  PROVIDER_SETTING,
  providerFor,
  providerOf,
} from './sign-in-state.ts';

export const signInHandlers: readonly CopyHandler[] = [
  // Every request from the web page causes this call, so it waits for the changes of its own mailbox only.
  handler(methods.account, async (request, { store }: Served) => {
    const account = accountOf(store, request);
    await store.settled(typeof account === 'object' ? account?.mailboxId : undefined);
    return account;
  }),
  committed(methods.begin, (store, { guid, phc, generation, ...login }) =>
    store.recipients.signIn.change((state) => {
      const mailbox = mailboxWith(store, guid);
      const account = openAccount(store, mailbox.id);
      const isSame = account?.generation === generation && isSamePassword(account.phc, phc);
      if (!isSame || !hasCredential(store, mailbox, login))
        throw new Problem('LoginRefused', 'Cannot log in: the account has just changed. Try again.');
      const plan = planSession(state, mailbox.id, login);
      if (plan.result === 'enrol' && login.method === 'password') mustAllowEnrolment(store, mailbox);
      return plan;
    }),
  ),
  committed(methods.end, (store, { guid, ended }) =>
    store.recipients.signIn.change(({ queries }) => {
      const { id } = mailboxWith(store, guid);
      const sessions = queries.signIn.sessionsOf(id).filter(({ hash }) => hash === ended);
      return { facts: endSessions(id, sessions), result: undefined };
    }),
  ),
  committed(methods.status, (store, request) => {
    const { mailbox } = sessionOf(store, request);
    return {
      sessions: liveSessions(store, mailbox).map(({ proof: _proof, passwordTag: _tag, ...shown }) => shown),
      factor: store.recipients.signIn.factor(mailbox.id) ?? null,
      isRequired: store.settings.of(mailbox.id).requiresSecondFactor === true,
    };
  }),
  committed(methods.enrol, async (store, { secret, code, ...request }) => {
    const findStep = await loadStepFinder();
    return await store.recipients.signIn.change(
      (state, random) => planEnrolment(state, { ...sessionOf(store, request), code, findStep, random }, secret),
      'self-service',
    );
  }),
  committed(methods.useCode, async (store, { purpose, code, isRequired, ...request }) => {
    const findStep = await loadStepFinder();
    return await store.recipients.signIn.change(
      (state, random) => planCode(state, { ...sessionOf(store, request), code, isRequired, findStep, random }, purpose),
      'self-service',
    );
  }),
  committed(methods.resetFactor, (store, { address }, { source }) =>
    store.recipients.signIn.change(({ queries: { signIn } }) => {
      const { id: mailboxId } = mailboxAt(store, address);
      if (signIn.factorOf(mailboxId) === undefined) return { facts: [], result: false };
      const ended = endSessions(mailboxId, signIn.sessionsOf(mailboxId));
      return { facts: [...ended, { type: 'SecondFactorRemoved', mailboxId }], result: true };
    }, source),
  ),

  committed(methods.findLinks, (store, { issuer, subject, address }) => {
    const { signIn, references } = store.recipients;
    const linked = signIn
      .linkedTo(issuer, subject)
      .map((guid) => ({ guid, state: references.find(guid)?.state ?? '' }));
    const mailbox = address === null ? undefined : mailboxNamed(store, address);
    // A former user's address often becomes an alias of a colleague, whose mailbox it must not open.
    const isPrimary = mailbox && canonicalAddress(mailbox.address) === canonicalAddress(address ?? '');
    return { linked, named: isPrimary ? mailbox.guid : null };
  }),
  committed(methods.link, (store, { guid, issuer, subject }) =>
    store.recipients.signIn.change<ResponseOf<typeof methods.link>>(({ queries, wallMs }) => {
      const mailbox = mailboxWith(store, guid);
      const link = queries.signIn.linkOf(mailbox.id);
      if (!providerFor(store, mailbox, issuer)) return { facts: [], result: 'outside' };
      if (link?.isRevoked) return { facts: [], result: 'revoked' };
      if (link?.issuer === issuer) return { facts: [], result: link.subject === subject ? 'linked' : 'taken' };
      return { facts: [linkFact(mailbox, issuer, subject, wallMs)], result: 'linked' };
    }),
  ),
  committed(methods.resetLink, (store, { address, subject }) =>
    store.recipients.signIn.change(({ wallMs }) => {
      const [mailbox, issuer] = [mailboxAt(store, address), providerOf(store)?.issuer ?? ''];
      if (subject !== '' && !providerFor(store, mailbox, issuer)) {
        const state = 'no OpenID provider is set for its domain. A Server Administrator can run Set-OpenIdProvider.';
        throw new Problem('ProviderNotFound', `Cannot link ${mailbox.address}: ${state}`);
      }
      return { facts: [linkFact(mailbox, issuer, subject, wallMs)], result: undefined };
    }),
  ),
  committed(methods.releaseLinks, (store, { exceptGuid, issuer, subject }) =>
    store.recipients.signIn.change(({ queries }) => {
      const facts = queries.removedMailboxes().flatMap(({ id: mailboxId, guid }) => {
        const link = queries.signIn.linkOf(mailboxId);
        if (guid === exceptGuid || link?.issuer !== issuer || link.subject !== subject) return [];
        // Without an issuer no login finds the link, and it still prevents a new one by address.
        return [{ type: 'ProviderLinkSet' as const, mailboxId, ...link, issuer: '', isRevoked: true }];
      });
      return { facts, result: undefined };
    }),
  ),
  committed(methods.providerWithSecret, (store) => ({
    provider: providerOf(store),
    version: store.outbox.settings.version().version,
  })),
  committed(methods.provider, (store) => {
    const provider = providerOf(store);
    if (provider === null) return null;
    const { clientSecret: _clientSecret, generation: _generation, ...shown } = provider;
    return shown;
  }),
  committed(methods.setProvider, (store, { provider }) => {
    const before = providerOf(store);
    const clientSecret = provider?.clientSecret ?? before?.clientSecret ?? '';
    const keepsSessions = before !== null && provider !== null && keepsTrust(before, provider);
    const generation = keepsSessions ? before.generation : String(store.outbox.settings.version().version);
    const value = provider && Buffer.from(JSON.stringify({ ...provider, clientSecret, generation }));
    return store.outbox.settings.set(PROVIDER_SETTING, value);
  }),
];

export function isClaimValid(store: CopyStore, guid: string, { hash, digest }: SessionClaim): boolean {
  const account = accountOf(store, { guid, hash });
  return typeof account === 'object' && account?.session !== undefined && sessionDigest(account) === digest;
}

function accountOf(
  store: CopyStore,
  { guid, hash }: RequestOf<typeof methods.account>,
): ResponseOf<typeof methods.account> {
  const mailbox = store.recipients.withGuid(guid);
  const account = mailbox && !store.recipients.isGroup(mailbox.id) && openAccount(store, mailbox.id);
  if (mailbox === undefined || !account) {
    const state = store.recipients.references.find(guid)?.state;
    return state === 'live' ? 'closed' : (state ?? null);
  }
  const { phc, generation, disabledProtocols, needsSecondFactor } = account;
  const session = liveSessions(store, mailbox).find((each) => each.hash === hash);
  return {
    address: mailbox.address,
    mailboxId: mailbox.id,
    phc,
    generation,
    disabledProtocols,
    needsSecondFactor,
    isProviderOnly: isProviderOnly(store, mailbox),
    session: session && { ...session, remainingMs: store.recipients.signIn.remainingMs(session) },
  };
}

/** The front end has just found the mailbox here, so it may be moving. Its next request finds out. */
function mailboxWith({ recipients }: CopyStore, guid: string): Mailbox {
  const mailbox = recipients.withGuid(guid);
  if (mailbox === undefined)
    throw temporaryProblem('Busy', 'Cannot reach the mailbox: it has left this storage group.');
  return mailbox;
}

/** Problem('Unauthorized' | 'Busy') */
export function sessionOf(store: CopyStore, { guid, hash }: { readonly guid: string; readonly hash: string }) {
  const mailbox = mailboxWith(store, guid);
  const session = liveSessions(store, mailbox).find((each) => each.hash === hash);
  if (session === undefined) throw new Problem('Unauthorized', 'Cannot continue: the session has ended. Log in again.');
  return { mailbox, mailboxId: mailbox.id, session };
}

function hasCredential(store: CopyStore, mailbox: Mailbox, { method, proof }: { method: string; proof: string }) {
  if (method === 'passkey') return store.recipients.access.validPasskeys(mailbox.id).some(({ id }) => id === proof);
  return method !== 'provider' || linkedProvider(store, mailbox)?.generation === proof;
}

/** The user of a trusted provider never has to enrol here, so a stolen password could do it at any time. */
function mustAllowEnrolment(store: CopyStore, mailbox: Mailbox): void {
  const provider = linkedProvider(store, mailbox);
  if (!provider?.trustsSecondFactor) return;
  const state = `your account needs a second factor. Log in with ${provider.displayName}.`;
  throw new Problem('ProviderNeeded', `Cannot log in with the password alone: ${state}`);
}

function keepsTrust(before: OpenIdProvider, after: Omit<OpenIdProvider, 'clientSecret' | 'generation'>): boolean {
  if (before.issuer !== after.issuer || (before.trustsSecondFactor && !after.trustsSecondFactor)) return false;
  if (before.trustsAddress && !after.trustsAddress) return false;
  return before.domains.every((domain) => after.domains.includes(domain));
}

function linkFact({ id: mailboxId }: Mailbox, issuer: string, subject: string, wallMs: number): SignInFact {
  return { type: 'ProviderLinkSet', mailboxId, issuer, subject, isRevoked: false, createdMs: Math.floor(wallMs) };
}
