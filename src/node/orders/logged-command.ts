/**
 * Whose order it is, and what the log has of it: who asked what of the cluster is to be found later, and no secret.
 */
import { type Permission, permissions } from '../../admin/command.ts';
import type { ApiCaller } from '../../web/server/sessions.ts';

/** Lists of people have passwords in them. */
const SECRET = /password|oauth|credential|csv|authority/i;
const MAX_PARAMETERS = 20;

function commandOf(request: unknown): string {
  const command = (request as { command?: unknown } | null)?.command;
  return typeof command === 'string' ? command.slice(0, 100) : '';
}

export function loggedParts(request: unknown): {
  command: string;
  parameters: Readonly<Record<string, unknown>>;
} {
  const parameters = (request as { parameters?: unknown } | null)?.parameters;
  const isRecord = typeof parameters === 'object' && parameters !== null && !Array.isArray(parameters);
  const named = isRecord ? Object.entries(parameters) : [];
  const shown = named
    .slice(0, MAX_PARAMETERS)
    .map(([name, value]) => [name.slice(0, 50), SECRET.test(name) ? '…' : value]);
  return { command: commandOf(request), parameters: Object.fromEntries(shown) };
}

/**
 * The HTTP interface says beside the command who gives it; it has checked his token or his session. Whoever shows the
 * certificate for administrators may give every command.
 */
export function callerIn(body: unknown): { readonly request: unknown; readonly caller: ApiCaller } {
  const everything: ApiCaller = { name: null, permission: 'Server Administrator' };
  if (typeof body !== 'object' || body === null || !('caller' in body)) return { request: body, caller: everything };
  const { caller, ...request } = body;
  const { name, permission, session } = (caller ?? {}) as Readonly<Record<keyof ApiCaller, unknown>>;
  const held: Permission = permissions.find((each) => each === permission) ?? 'View-Only Administrator';
  const named = typeof name === 'string' ? name : null;
  return { request, caller: { name: named, permission: held, ...(typeof session === 'string' && { session }) } };
}
