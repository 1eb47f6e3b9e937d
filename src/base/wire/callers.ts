/**
 * Who may call what of another host. A certificate says who calls; that alone opens nothing. Each service names the
 * roles that need it, and `decideCall` answers for all of them, from facts: whoever keeps the list of hosts elsewhere
 * changes the facts, not the rule.
 *
 * Least of all, because a machine that takes mail in from everywhere is the first to be broken into, and a machine that
 * was evicted is often one that somebody has lost.
 */
import { Problem } from '../problem.ts';

/** Those of hosts, as in the configuration, and people with the administrator's certificate. */
export type CallerRole = 'mailbox' | 'hub' | 'access' | 'witness' | 'administrator';

/** Hosts on which administrators' commands are carried out. A host that runs nothing but its vote is none of them. */
export const commandHosts: readonly CallerRole[] = ['mailbox', 'hub', 'access'];

/** Somebody who belongs to the cluster. */
export interface Member {
  readonly name: string;
  readonly roles: readonly CallerRole[];
  /**
   * That of its present certificate, where earlier ones of this name count no more: SHA-256 of the public key, in hex.
   */
  readonly key?: string;
}

export interface Call {
  /** As the certificate proves it. */
  readonly caller: string;
  readonly service: string;
  /** The roles that need the service; one of them is enough. */
  readonly roles: readonly CallerRole[];
}

export type CallDecision = 'allowed' | 'stranger' | 'other-role';

/** The member of this name; with `key` only when the certificate is his own. */
export function memberCalled<M extends Member>(members: readonly M[], name: string, key?: string): M | undefined {
  const member = members.find((each) => each.name === name);
  return key === undefined || member?.key === undefined || member.key === key ? member : undefined;
}

/** `members`: everybody who belongs now. Who was evicted is none of them. */
export function decideCall({ caller, roles }: Call, members: readonly Member[]): CallDecision {
  const member = memberCalled(members, caller);
  if (member === undefined) return 'stranger';
  return member.roles.some((role) => roles.includes(role)) ? 'allowed' : 'other-role';
}

/** Problem('NotAllowed') to refuse with, or undefined: it may. */
export type Gate = (call: Call) => Problem | undefined;

/** `members` is asked at each call: hosts come and go. */
export function gateOf(members: () => readonly Member[]): Gate {
  return (call) => {
    const present = members();
    const decision = decideCall(call, present);
    if (decision === 'allowed') return undefined;
    const state =
      decision === 'stranger'
        ? 'it does not belong to this cluster. Add-ClusterNode lets a node in'
        : `that requires the role ${call.roles.join(' or ')}, and this host's list gives it ${rolesOf(present, call.caller)}`;
    return new Problem('NotAllowed', `Cannot answer ${call.service} to ${call.caller}: ${state}.`);
  };
}

function rolesOf(members: readonly Member[], name: string): string {
  return memberCalled(members, name)?.roles.join(', ') ?? 'none';
}
