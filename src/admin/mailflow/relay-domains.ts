/**
 * Accepted domains that are internal relays (transport/reception/internal-relay.ts). They are a setting of all hubs.
 */
import { Problem } from '../../base/problem.ts';
import { setTransport } from '../../cluster/register/configuration/configuration-changes.ts';
import { canonicalDomain } from '../../mail/address.ts';
import type { AdminContext } from '../context.ts';
import type { DomainType } from './mailflow-parameters.ts';

/** The domains are in canonical form. */
export async function relayDomains(context: AdminContext): Promise<readonly string[]> {
  return (await context.register()).transport?.relayDomains ?? [];
}

/** Problem('NoQuorum') */
export async function setDomainType(context: AdminContext, domain: string, type: DomainType): Promise<void> {
  const [name, isRelay] = [canonicalDomain(domain), type === 'InternalRelay'];
  if ((await relayDomains(context)).includes(name) === isRelay) return;
  await context.changeRegister((document) => {
    const others = (document.transport?.relayDomains ?? []).filter((each) => each !== name);
    return setTransport(document, { relayDomains: isRelay ? [...others, name] : others });
  });
  if (isRelay)
    context.reportProgress(
      `Mail for unknown addresses in ${domain} uses the send connector for that domain. If none leads to its other server yet, run New-SendConnector with -AddressSpaces ${domain} and -SmartHosts`,
    );
}

/** A connector for nothing but authoritative domains would never get any mail. Problem('ParameterInvalid') */
export async function mustCarryMail(context: AdminContext, addressSpaces: readonly string[]): Promise<void> {
  const ours = context.acceptedDomains.map(canonicalDomain);
  const spaces = addressSpaces.map(canonicalDomain);
  if (!spaces.some((space) => ours.includes(space))) return;
  const relayed = await relayDomains(context);
  const idle = spaces.filter((space) => ours.includes(space) && !relayed.includes(space));
  if (idle.length === 0) return;
  const state = `no mail is sent out for ${idle.join(', ')}, where unknown addresses are rejected`;
  const next = `Set-AcceptedDomain ${idle[0]} -DomainType InternalRelay`;
  if (idle.length < spaces.length) return context.reportProgress(`Warning: ${state}. ${next} changes that`);
  throw new Problem('ParameterInvalid', `Cannot use these address spaces: ${state}. Run ${next} first.`);
}
