/** Web sessions, the second factor and the link to an OpenID provider as a kind of mailbox data (data-kind.ts). */
import * as v from 'valibot';
import { count } from '../../base/wire/schemas.ts';
import type { Fact } from '../facts.ts';
import type { Mailbox } from '../mail-types.ts';
import { planSignInRevocation } from '../sign-in/plan-sign-in.ts';
import { BY_MAILBOX, type DataKind, part, type Revocation } from './data-kind.ts';

const text = v.string();
const session = v.strictObject({
  hash: text,
  stage: text,
  method: text,
  proof: text,
  passwordTag: text,
  pageGeneration: count,
  remoteAddress: text,
  createdMs: count,
});
const usage = { lastStep: count, recoveryHashes: text, failures: count, failedMs: count };

export const signIn: DataKind = {
  name: 'web sessions, second factor and provider link',
  tables: { web_session: BY_MAILBOX, second_factor: BY_MAILBOX, provider_link: BY_MAILBOX },
  move: {
    mailbox: part({
      fields: {
        webSessions: v.optional(v.array(session)),
        secondFactor: v.optional(v.strictObject({ secret: text, createdMs: count, ...usage })),
        providerLink: v.optional(
          v.strictObject({ issuer: text, subject: text, isRevoked: v.boolean(), createdMs: count }),
        ),
      },
      isSentLast: true,
      read: ({ queries: { signIn: rows } }, { id }: Mailbox) => ({
        webSessions: rows.sessionsOf(id),
        secondFactor: rows.factorOf(id),
        providerLink: rows.linkOf(id),
      }),
      // Sessions come last, because a new link ends those of the provider.
      plan: (_state, { id: mailboxId }, { webSessions = [], secondFactor, providerLink }): Fact[] => [
        ...(secondFactor ? [{ type: 'SecondFactorAdded', mailboxId, ...secondFactor } as const] : []),
        ...(providerLink ? [{ type: 'ProviderLinkSet', mailboxId, ...providerLink } as const] : []),
        ...webSessions.map((each): Fact => ({ type: 'WebSessionSet', mailboxId, ...each })),
      ],
    }),
  },
  export: null,
  restore: null,
  // Sessions end with the account's generation.
  revoke: (state, { id }) =>
    planSignInRevocation(state, id).map(
      (fact): Revocation =>
        fact.type === 'ProviderLinkSet'
          ? { kind: 'OpenIdLink', name: fact.subject, facts: [fact] }
          : { kind: 'SecondFactor', name: '', facts: [fact] },
    ),
};
