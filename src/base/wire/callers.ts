/**
 * Authorises calls between hosts. A certificate only identifies the caller. Each service names the roles that need it,
 * and `decideCall` applies that one rule to a list of members, wherever the list is stored.
 *
 * The rule is least privilege: a host that accepts mail from the internet is the first to be compromised, and an
 * evicted machine has often been lost.
 */
import { Problem } from '../problem.ts';

/** The host roles of the configuration, and users with the administrator's certificate. */
export type CallerRole = 'mailbox' | 'hub' | 'access' | 'witness' | 'administrator';

/** The hosts that execute administrators' commands. A host that only votes does not. */
export const commandHosts: readonly CallerRole[] = ['mailbox', 'hub', 'access'];

export interface Member {
  readonly name: string;
  readonly roles: readonly CallerRole[];
  /** The SHA-256 of its current public key, in hex, if earlier certificates with this name are no longer valid. */
  readonly key?: string;
}

export interface Call {
  /** The name in the caller's certificate. */
  readonly caller: string;
  readonly service: string;
  /** The roles that need the service; one of them is enough. */
  readonly roles: readonly CallerRole[];
}

export type CallDecision = 'allowed' | 'stranger' | 'other-role';

/** The member with this name. If `key` is given, it must match the member's key, if that has one. */
export function memberCalled<M extends Member>(members: readonly M[], name: string, key?: string): M | undefined {
  const member = members.find((each) => each.name === name);
  return key === undefined || member?.key === undefined || member.key === key ? member : undefined;
}

/** `members` lists the current members, without evicted hosts. */
export function decideCall({ caller, roles }: Call, members: readonly Member[]): CallDecision {
  const member = memberCalled(members, caller);
  if (member === undefined) return 'stranger';
  return member.roles.some((role) => roles.includes(role)) ? 'allowed' : 'other-role';
}

/** Returns Problem('NotAllowed'), or undefined if the call is allowed. */
export type Gate = (call: Call) => Problem | undefined;

/** `members` is read on each call, because hosts join and leave. */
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
