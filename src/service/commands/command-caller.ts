/** Who gives a command, with which role, and from where. */
import { type Permission, permissions } from '../../admin/command.ts';
import type { ApiCaller } from '../../web/server/sessions.ts';
import type { CommandOrigin } from '../audit/audited-command.ts';

/** The way by which a command has reached the service. */
export interface CommandSource {
  /** As its certificate says: an administrator, or the host whose HTTP interface has taken it. */
  readonly from: string;
  readonly source: 'Shell' | 'Join';
  readonly address?: string | undefined;
  /** The login name on the machine of a shell. Its word is taken for it: all shells share one certificate. */
  readonly user?: string | undefined;
}

interface IdentifiedCommand {
  readonly request: unknown;
  readonly caller: ApiCaller;
  readonly origin: CommandOrigin;
}

/**
 * The HTTP interface says beside the command who gives it; it has checked his token or his session. Whoever shows the
 * certificate for administrators may give every command.
 */
export function identifyCaller(body: unknown, sender: CommandSource): IdentifiedCommand {
  if (typeof body !== 'object' || body === null || !('caller' in body)) {
    const origin = { caller: sender.user ?? sender.from, source: sender.source, address: sender.address ?? null };
    return { request: body, caller: { name: null, permission: 'Server Administrator' }, origin };
  }
  const { caller, ...request } = body;
  const { name, permission, domains, session, address, isBrowser } = (caller ?? {}) as Record<keyof ApiCaller, unknown>;
  const held: Permission = permissions.find((each) => each === permission) ?? 'View-Only Administrator';
  const named = typeof name === 'string' ? name : null;
  // What cannot be read binds him to no domain at all.
  const bound = domains === undefined ? {} : { domains: Array.isArray(domains) ? domains.map(String) : [] };
  return {
    request,
    caller: { name: named, permission: held, ...bound, ...(typeof session === 'string' && { session }) },
    origin: {
      caller: named ?? '(token)',
      ...bound,
      source: isBrowser === true ? 'Console' : 'HTTP',
      address: typeof address === 'string' ? address : null,
    },
  };
}
