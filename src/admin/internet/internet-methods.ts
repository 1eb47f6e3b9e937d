/** The RPC methods for DNS and certificates. service/internet has the handlers. */
import * as v from 'valibot';
import { commandHosts } from '../../base/wire/callers.ts';
import { type Checked, defineMethod } from '../../base/wire/method.ts';
import { hostOf } from '../../cluster/copy-name.ts';
import { servedFromHome } from '../../cluster/register/configuration/organisation.ts';
import type { RegisterDocument } from '../../cluster/register/register-document.ts';
import { LONG_CALL_MS } from '../host-methods.ts';

const text = v.string();
const common = { callers: commandHosts, timeoutMs: 10_000 };

const certificateState = v.object({
  name: text,
  names: v.array(text),
  validToMs: v.nullable(v.number()),
  renewMs: v.nullable(v.number()),
  fault: v.nullable(text),
});
export type CertificateState = Checked<typeof certificateState>;

export const internetMethods = {
  /** The addresses from which the host would send mail: IPv4, and IPv6 if it has a route. */
  sourceAddresses: defineMethod('source-addresses', { ...common, timeoutMs: 1_500, response: v.array(text) }),
  /**
   * The remaining methods go to the host that `internetHost` names. This one passes on what Test-Domain has just found
   * for each domain, or '' for no fault.
   */
  noteDomains: defineMethod('note-domains', { ...common, timeoutMs: 1_500, request: v.record(text, text) }),
  certificates: defineMethod('acme-certificates', { ...common, response: v.array(certificateState) }),
  /** With `renews`, certificates that are not due are renewed too. */
  enableAcme: defineMethod('enable-acme', {
    ...common,
    timeoutMs: LONG_CALL_MS,
    request: v.object({
      directory: text,
      contact: text,
      acceptsTerms: v.boolean(),
      renews: v.boolean(),
      replacesAccount: v.exactOptional(v.boolean()),
    }),
    response: v.array(certificateState),
  }),
};

/**
 * The host that renews certificates and checks the domains: the node that serves the organisation's home, or its
 * stand-in.
 */
export function internetHost(document: RegisterDocument): string | undefined {
  const active = document.storageGroups[servedFromHome(document)[0] ?? '']?.active;
  return active === undefined || active === null ? undefined : hostOf(active);
}
