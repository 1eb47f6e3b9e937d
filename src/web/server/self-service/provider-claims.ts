/** Decides who a user is from the claims of an OpenID provider. Providers differ in how they vouch for an address. */
import { Problem } from '../../../base/problem.ts';
import type { OpenIdProvider } from '../../../copy-api/accounts/sign-in-methods.ts';
import type { ProviderUser } from '../../../directory/sign-in/provider-links.ts';
import { canonicalDomain, parseAddress } from '../../../mail/address.ts';
import { isInDomains } from '../../../mail/domains.ts';

export type Claims = Readonly<Record<string, unknown>>;

export function isGoogle({ issuer, clientId }: OpenIdProvider): boolean {
  return new URL(issuer).hostname === 'accounts.google.com' || clientId.endsWith('.apps.googleusercontent.com');
}

/** In the code flow a provider may keep claims for its UserInfo endpoint (OpenID Connect Core 5.4). */
export function needsUserInfo({ claim, trustsAddress }: OpenIdProvider, signed: Claims): boolean {
  if (!(claim in signed)) return true;
  return claim === 'email' && !trustsAddress && !('email_verified' in signed || 'xms_edov' in signed);
}

/** UserInfo only adds to the ID token, and neither vouches for an address that the other one names. */
export function withUserInfo({ claim }: OpenIdProvider, signed: Claims, info: Claims): Claims {
  if (!(claim in signed)) return { ...info, ...signed, email_verified: info['email_verified'] };
  return info[claim] === signed[claim] ? { ...info, ...signed } : signed;
}

/** Problem('LoginRefused') */
export function userOf(provider: OpenIdProvider, claims: Claims, nowMs: number): ProviderUser {
  const { issuer, claim, domains } = provider;
  const { [claim]: address, sub: subject, hd: hostedDomain, auth_time: seconds } = claims;
  if (typeof subject !== 'string' || !/^.{1,255}$/.test(subject))
    throw refused(provider, 'it sent an invalid subject. Tell your administrator');
  if (typeof address !== 'string' || parseAddress(address) === undefined)
    throw refused(provider, `it sent no address in the claim ${claim}. Ask your administrator to check -AddressClaim`);
  if (claim === 'email') mustBeVerified(provider, address, claims);
  if (!isInDomains(domains, address))
    throw refused(provider, `it is not enabled for the domain of ${address}. Use another account, or your password`);
  // Anyone who once got mail at an address can keep a Google account for it. Only managed accounts have `hd`.
  const isPrivate =
    typeof hostedDomain === 'string' ? !domains.includes(canonicalDomain(hostedDomain)) : isGoogle(provider);
  const authenticatedMs = typeof seconds === 'number' && seconds > 0 ? Math.min(seconds * 1_000, nowMs) : nowMs;
  return { issuer, subject, address, isPrivate, authenticatedMs };
}

/** Entra ID has `xms_edov`, "email domain owner verified". Its denial means that the address may be anybody's. */
function mustBeVerified(provider: OpenIdProvider, address: string, claims: Claims): void {
  const isTrue = (name: string): boolean => /^(true|1)$/i.test(String(claims[name]));
  if ('xms_edov' in claims) {
    if (isTrue('xms_edov')) return;
    throw refused(provider, `it has not verified the domain of ${address} (xms_edov). Tell your administrator`);
  }
  if (isTrue('email_verified') || provider.trustsAddress) return;
  const next = 'Verify it there, or ask your administrator about Set-OpenIdProvider -TrustAddress';
  throw refused(provider, `it has not verified the address ${address}. ${next}`);
}

export function refused({ displayName }: OpenIdProvider, state: string): Problem {
  return new Problem('LoginRefused', `Cannot log in with ${displayName}: ${state}.`);
}
