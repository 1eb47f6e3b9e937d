/**
 * Passes the logins that one front end has verified to the others (directory/login/known-logins.ts). It keeps the
 * latest for each mailbox in memory, for front ends that connect later. Otherwise a restarted front end would have to
 * hash the password of every client that a failover brings to it.
 */
import { BoundedMap } from '../base/bounded-map.ts';
import type { Clock } from '../base/clock.ts';
import type { Gate } from '../base/wire/callers.ts';
import { decodeBody, encodeBody } from '../base/wire/method.ts';
import type { Rpc } from '../base/wire/rpc.ts';
import { copyNotices, failedLoginSchema, loginSeenSchema } from '../copy-api/copy-protocol.ts';
import { knownLoginLimits } from '../copy-api/limits.ts';

export class LoginRelay {
  readonly #clock: Clock;
  readonly #gate: Gate;
  /** By mailbox ID. */
  readonly #latest = new BoundedMap<number, { proof: string; untilMs: number }>(knownLoginLimits.maxEntries);

  constructor({ clock, gate }: { readonly clock: Clock; readonly gate: Gate }) {
    this.#clock = clock;
    this.#gate = gate;
  }

  passOn(from: Rpc, notice: Buffer, clients: Iterable<Rpc>): void {
    if (!this.#isFrontEnd(from)) return;
    const { mailboxId, proof } = decodeBody(loginSeenSchema, notice);
    this.#latest.set(mailboxId, { proof, untilMs: this.#clock.monotonicMs() + knownLoginLimits.lifeMs });
    for (const client of clients) if (client !== from) client.notify(copyNotices.loginSeen, notice);
  }

  /** A hub checks passwords too. */
  passOnFailure(from: Rpc, notice: Buffer, clients: Iterable<Rpc>): void {
    if (!this.#isFrontEnd(from, ['hub', 'access'])) return;
    decodeBody(failedLoginSchema, notice);
    for (const client of clients) if (client !== from) client.notify(copyNotices.loginFailed, notice);
  }

  replayTo(client: Rpc): void {
    if (!this.#isFrontEnd(client)) return;
    const nowMs = this.#clock.monotonicMs();
    for (const [mailboxId, { proof, untilMs }] of this.#latest)
      if (untilMs >= nowMs) client.notify(copyNotices.loginSeen, encodeBody({ mailboxId, proof }));
  }

  /** A passive copy misses later logins, so its entries could replace newer ones at a front end. */
  clear(): void {
    this.#latest.clear();
  }

  #isFrontEnd({ channel }: Rpc, roles: Parameters<Gate>[0]['roles'] = ['access']): boolean {
    return this.#gate({ caller: channel.remoteHost, service: copyNotices.loginSeen, roles }) === undefined;
  }
}
