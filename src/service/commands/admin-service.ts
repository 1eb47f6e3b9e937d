/**
 * The entry point for all requests to a host's service. It checks the caller of each RPC request and dispatches it to
 * its handler. Administrators' commands are also logged and audited here, and then run by the command registry.
 */

import { USER_NOTICE } from '../../admin/admin-protocol.ts';
import type { Command } from '../../admin/command.ts';
import type { AdminContext } from '../../admin/context.ts';
import { hostMethods } from '../../admin/host-methods.ts';
import { domainsWithIds } from '../../admin/hosting/domain-owners.ts';
import { isAllowed } from '../../admin/permissions.ts';
import { pinningRecipients } from '../../admin/recipients/pinned-recipients.ts';
import type { AdminResponse } from '../../admin/registry.ts';
import { withWarnings } from '../../admin/warnings.ts';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { Problem, temporaryProblem } from '../../base/problem.ts';
import type { Gate } from '../../base/wire/callers.ts';
import { handler, handlersOf, type MethodHandler, type RequestOf } from '../../base/wire/method.ts';
import type { Channel } from '../../base/wire/network.ts';
import { Rpc, type RpcHandler } from '../../base/wire/rpc.ts';
import { MAX_SECURITY_KEYS } from '../../cluster/limits.ts';
import { addSecurityKey } from '../../cluster/register/configuration/administrators.ts';
import type { HostConfig } from '../../platform/config/config.ts';
import { progressNoticeOf } from '../../processes/common/host-links.ts';
import type { ApiCaller } from '../../web/server/sessions.ts';
import type { Auditing, CommandOrigin } from '../audit/audited-command.ts';
import type { CommandSource } from '../command-source.ts';
import { takesCommands } from '../security/host-callers.ts';
import { identifyCaller } from './command-caller.ts';
import { loadCommands } from './load-commands.ts';

export type OnProgress = (line: string) => void;

/** What a handler knows about a request besides its body. */
export interface Call {
  /** The name in the caller's certificate: a host, or the administrator. */
  readonly caller: string;
  readonly shell?: Pick<CommandSource, 'address' | 'user'>;
  readonly onProgress: OnProgress;
}
export type RequestHandler = MethodHandler<Call>;

/** Determines when a command reads the register (register-view.ts). */
export interface CommandScope {
  readonly isReadOnly?: boolean;
  /** Identifies one load of a console page by one caller. */
  readonly pageLoad?: string | undefined;
}

export interface AdminServiceOptions {
  readonly config: HostConfig;
  readonly context: (onProgress: OnProgress, scope?: CommandScope) => AdminContext;
  /** The handlers of all requests that are not commands. */
  readonly handlers: readonly RequestHandler[];
  /** Throws if the host cannot run this command yet. */
  readonly admit?: (command: string) => Promise<void>;
  readonly audit: Auditing['log'];
  readonly clock: Clock;
  readonly logger: Logger;
}

export class AdminService {
  readonly handlers: readonly RequestHandler[];
  readonly #options: AdminServiceOptions;

  constructor(options: AdminServiceOptions) {
    this.#options = options;
    this.handlers = [
      handler(hostMethods.command, (body, { caller: from, shell, onProgress }: Call) =>
        this.command(body, { from, source: 'Shell', ...shell }, onProgress),
      ),
      handler(hostMethods.catalog, async ({ form, domains }) => {
        await loadCommands();
        return await (await import('../../web/server/command-catalog.ts')).describeCatalog(form, { domains });
      }),
      handler(hostMethods.keepSecurityKey, (request) => this.#addSecurityKey(request)),
      ...options.handlers,
    ];
  }

  /** Serves one connection to the cluster port. `gate` refuses callers whose role does not allow a method. */
  serve(channel: Channel, gate: Gate, vote: Readonly<Record<string, RpcHandler>>): void {
    const { clock, logger } = this.#options;
    const shell = { address: channel.remoteAddress };
    const gated = this.handlers.map((each) => {
      const onProgress: OnProgress = (line) => rpc.notify(progressNoticeOf(each.method), Buffer.from(line));
      return handlersOf([withoutLateProgress(each)], gate, (caller) => ({ caller, shell, onProgress }));
    });
    const rpc: Rpc = new Rpc(channel, {
      clock,
      handlers: Object.assign({}, vote, ...gated),
      notices: { [USER_NOTICE]: (name) => Object.assign(shell, { user: name.toString() }) },
      onInternalError: (method, error) =>
        logger.error({ method, reason: error instanceof Error ? error.stack : String(error) }, 'a request failed'),
    });
  }

  /** Runs a command in JSON. `sender` is already authenticated, and may name another caller in `body`. */
  async command(body: Buffer, sender: CommandSource, onProgress: OnProgress): Promise<Buffer> {
    const { config, logger } = this.#options;
    if (!takesCommands(config)) throw onlyVotes(config.host);
    const { request, caller, origin } = identifyCaller(JSON.parse(body.toString('utf8')), sender);
    await this.#options.admit?.(String((request as { command?: unknown } | undefined)?.command));
    const by = caller.name === null ? {} : { administrator: caller.name };
    const { loggedParts } = await loadCommands();
    logger.info({ from: sender.from, ...by, ...loggedParts(request) }, 'command');
    const response = await withWarnings(onProgress, (report) => this.run(request, caller, origin, report));
    return Buffer.from(JSON.stringify(response));
  }

  /** Every command passes through here, whatever its source, so every change is audited. `execute` checks the role. */
  async run(request: unknown, caller: ApiCaller, origin: CommandOrigin, report: OnProgress): Promise<AdminResponse> {
    const { auditedCommand, execute, isReadOnly } = await loadCommands();
    const isDenied = ({ permission }: Command): boolean => !isAllowed(permission, caller.permission);
    const pageLoad = caller.pageLoad && JSON.stringify([caller.session, caller.pageLoad]);
    const whole = this.#options.context(report, { isReadOnly: isReadOnly(request), pageLoad });
    const context = { ...whole, askActiveCopy: pinningRecipients(whole.askActiveCopy.bind(whole)) };
    const withIds = async (domains: readonly string[]) => domainsWithIds(await context.register(), domains);
    return await auditedCommand(
      { ...this.#auditing(origin), isDenied, withIds, warn: report },
      request,
      (noteRecipient) => execute({ ...context, caller, noteRecipient }, request, caller.permission),
    );
  }

  /** The HTTP interface has verified the key's signature. Problem('KeyRefused' | 'NoQuorum' | 'OutcomeUnknown') */
  async #addSecurityKey({ address, ...given }: RequestOf<typeof hostMethods.keepSecurityKey>): Promise<void> {
    const { audited } = await loadCommands();
    const change = { command: 'Add security key', parameters: { Identity: given.name, Title: given.key.title } };
    const origin = { caller: given.name, source: 'Console', address: address ?? null };
    await audited(this.#auditing(origin), change, async () => {
      const context = this.#options.context(() => undefined);
      if (await context.changeRegister((document) => addSecurityKey(document, given))) return;
      const state = `there are ${MAX_SECURITY_KEYS} of them already, or the login has changed meanwhile`;
      throw new Problem('KeyRefused', `Cannot add the security key: ${state}. Log in again, then try again.`);
    });
  }

  #auditing(origin: CommandOrigin): Auditing {
    const { config, audit, clock, logger } = this.#options;
    return { log: audit, host: config.host, clock, origin, warn: (line) => logger.warn({ line }, 'audit log') };
  }
}

/**
 * Drops progress reports that follow the response, because by then the connection may carry the request of another
 * administrator.
 */
function withoutLateProgress({ method, carryOut }: RequestHandler): RequestHandler {
  return handler(method, async (request, call: Call) => {
    let isOpen = true;
    try {
      return await carryOut(request, { ...call, onProgress: (line) => isOpen && call.onProgress(line) });
    } finally {
      isOpen = false;
    }
  });
}

/** The error for a command that is sent to a pure witness. The other hosts accept no changes from a witness. */
function onlyVotes(host: string): Problem {
  return temporaryProblem(
    'HostOnlyVotes',
    `Cannot carry out commands on ${host}: it is only a witness, and no other host answered. Start one.`,
  );
}
