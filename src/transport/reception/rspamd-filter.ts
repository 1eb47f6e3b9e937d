/**
 * Submits a message to rspamd and applies its verdict within the SMTP session. rspamd passes mail that it could not
 * scan for viruses, so that case is treated like an outage: the settings decide whether the mail is deferred.
 * While this hub's rspamd is down, that of another hub stands in.
 */

import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { type Pieces, piecesOf } from '../../base/pieces.ts';
import { messageOf } from '../../base/problem.ts';
import { MINUTE_MS } from '../../base/units.ts';
import type { SendWebRequest } from '../../base/wire/web-request.ts';
import type { QuarantineCause } from '../../mail/quarantine/envelope.ts';
import { printSpamStatus } from '../../mail/transit/spam-status.ts';
import type { TransportSettings } from '../../settings/transport-settings.ts';
import { spamFilterLimits } from '../limits.ts';
import { type Reply, replies } from '../replies.ts';
import { type Finding, headersOf, PROBE_HEADERS, probeMessage, readFinding, SPAM_ACTIONS } from './rspamd-protocol.ts';
import { SpamThreshold } from './rspamd-threshold.ts';
import type { ReceivedMessage } from './sender-checks.ts';
import type {
  ClientNames,
  OtherFilters,
  Scan,
  SpamFilter,
  SpamFilterReport,
  SpamResult,
  SpamSession,
  SpamVerdict,
} from './spam-filter.ts';

/** `greylist` is only a score: where rspamd does greylist, it says `soft reject` for as long as a sender is to wait. */
const RESULTS: ReadonlyMap<string, SpamResult> = new Map([
  ['no action', 'clean'],
  ['greylist', 'clean'],
  ['add header', 'junk'],
  ['rewrite subject', 'junk'],
  ['quarantine', 'quarantined'],
  ['discard', 'discarded'],
  ['soft reject', 'deferred'],
  ['reject', 'refused'],
]);

const SCAN_HANGS = 'the scanner does not answer';

type Part = 'fault' | 'scanFault';

export interface RspamdFilterOptions {
  readonly settings: () => Pick<TransportSettings, 'spamFilter' | 'defersUnfiltered'>;
  /** This hub's fully qualified name. */
  readonly hostName: () => string;
  readonly post: SendWebRequest;
  readonly others: OtherFilters;
  readonly clientNames: ClientNames;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class RspamdFilter implements SpamFilter {
  readonly #options: RspamdFilterOptions;
  readonly #messages = { clean: 0, junk: 0, quarantined: 0, discarded: 0, refused: 0, deferred: 0, unjudged: 0 };
  readonly #failures = { filter: 0, 'virus-scan': 0 };
  readonly #threshold: SpamThreshold;
  #viruses = 0;
  #probing: Promise<void> | undefined;
  /** The faults that the last probe found. */
  #faults: Pick<SpamFilterReport, Part> = { fault: null, scanFault: null };
  /** The other hub whose filter has last given a verdict. It is asked first. */
  #standIn: string | undefined;
  /** The last failure of each part for a real message. If probes pass, the fault affects only messages like it. */
  #missed: Partial<Record<Part, { readonly reason: string; readonly atMs: number }>> = {};

  constructor(options: RspamdFilterOptions) {
    this.#options = options;
    this.#threshold = new SpamThreshold((...request) => this.#askAny(...request), options.clock);
  }

  async judge(message: ReceivedMessage, recipients: readonly string[], session: SpamSession): Promise<SpamVerdict> {
    const { settings, clientNames, hostName } = this.#options;
    const { spamFilter: url, defersUnfiltered: defers } = settings();
    if (url === '') return { kind: 'unknown' };
    const body = piecesOf(message.bytes, message.rest);
    const { sender, clientAddress } = message;
    const named = recipients.slice(0, spamFilterLimits.loggedRecipients);
    const about = { session: session.id, clientAddress, sender, recipients: named, sizeBytes: body.sizeBytes };
    const logger = this.#options.logger.child(about);
    const client = await clientNames(clientAddress);
    const found = await this.#askAny(headersOf({ message, recipients, session, client, hostName: hostName() }), body);
    const then = defers ? 'it is deferred' : 'it is accepted';
    if (typeof found === 'string') {
      this.#miss('fault', found);
      logger.warn({ url, reason: found }, `spam filter: no verdict on a message: ${then}`);
      this.#messages[defers ? 'deferred' : 'unjudged'] += 1;
      return defers ? { kind: 'stopped', reply: replies.spam.unfiltered } : { kind: 'unknown' };
    }
    const result = resultOf(found);
    const scanFault = replyTo(result, found) === undefined ? await this.#scanFaultOf(found) : undefined;
    if (scanFault !== undefined) {
      this.#miss('scanFault', scanFault);
      logger.warn({ reason: scanFault }, `spam filter: a message was not scanned for viruses: ${then}`);
      if (defers) {
        this.#messages.deferred += 1;
        return { kind: 'stopped', reply: replies.spam.unscanned };
      }
    }
    const required = found.required ?? (SPAM_ACTIONS.includes(found.action) ? await this.#threshold.find() : undefined);
    return this.#follow({ ...found, required }, result, logger);
  }

  /** Submits a harmless message, so that a fault and its end are detected even without mail. */
  probe(): Promise<void> {
    this.#probing ??= this.#probe().finally(() => {
      this.#probing = undefined;
    });
    return this.#probing;
  }

  /** A slow response may have timed out on the virus scanner, or on a sender's DNS. A probe shows which. */
  async #scanFaultOf({ scanFault, isSlow }: Finding): Promise<string | undefined> {
    if (scanFault !== undefined || !isSlow) return scanFault;
    if (this.#faults.scanFault === null) await this.probe();
    return this.#faults.scanFault ?? undefined;
  }

  /** Records a failure. A probe then shows whether it affected only this message. */
  #miss(part: Part, reason: string): void {
    this.#failures[part === 'fault' ? 'filter' : 'virus-scan'] += 1;
    this.#missed[part] = { reason, atMs: this.#options.clock.monotonicMs() };
    void this.probe();
  }

  async #probe(): Promise<void> {
    const { settings, hostName, clock, logger } = this.#options;
    const { spamFilter: url } = settings();
    const message = piecesOf(probeMessage(`${hostName()} ${clock.wallMs()}`));
    const own = url === '' ? undefined : await findingOf(this.#scan(PROBE_HEADERS, message));
    const found = typeof own === 'string' ? await this.#askOthers(PROBE_HEADERS, message, Infinity) : own;
    const before = this.#faults;
    const relief = found === undefined ? '' : `. The filter of ${this.#standIn} scans this hub's mail meanwhile`;
    this.#faults = {
      fault: typeof own === 'string' ? `${url}: ${own}${relief}` : null,
      scanFault: found?.scanFault ?? (found?.isSlow === true ? SCAN_HANGS : null),
    };
    for (const part of ['fault', 'scanFault'] as const) {
      const [was, is] = [before[part], this.#faults[part]];
      if (was !== null || own === undefined) delete this.#missed[part];
      const what = part === 'fault' ? 'spam filter: it' : 'spam filter: its virus scan';
      if (was === null && is !== null) logger.error({ reason: is }, `${what} fails`);
      if (was !== null && is === null && this.#faults.fault === null) logger.info({}, `${what} fails no more`);
    }
  }

  /** Undefined if no filter is configured. */
  report(): SpamFilterReport | undefined {
    if (this.#options.settings().spamFilter === '') return undefined;
    const counts = { messages: { ...this.#messages }, failures: { ...this.#failures }, viruses: this.#viruses };
    return { fault: this.#faultOf('fault'), scanFault: this.#faultOf('scanFault'), ...counts };
  }

  #faultOf(part: Part): string | null {
    const { missedMs } = spamFilterLimits;
    const missed = this.#missed[part];
    if (missed === undefined || this.#options.clock.monotonicMs() - missed.atMs >= missedMs) return this.#faults[part];
    return this.#faults[part] ?? `for a message in the last ${missedMs / MINUTE_MS} minutes: ${missed.reason}`;
  }

  /** For another hub. It fails at once while this filter is down, so that a hanging one does not delay that hub. */
  readonly scanForOther: Scan = async (headers, body) => {
    if (this.#faults.fault !== null) throw new Error('the filter of this hub fails too');
    return await this.#scan(headers, body);
  };

  /** Returns the finding of any hub's filter, or the reason why this hub's gives none. */
  async #askAny(...request: Parameters<Scan>): Promise<Finding | string> {
    const askOthers = () => this.#askOthers(...request, spamFilterLimits.otherHubs);
    // A filter that is known to fail comes last, because it may hang.
    const isDown = this.#faults.fault !== null;
    const found = (isDown ? await askOthers() : undefined) ?? (await findingOf(this.#scan(...request)));
    return typeof found === 'string' && !isDown ? ((await askOthers()) ?? found) : found;
  }

  async #askOthers(headers: Parameters<Scan>[0], body: Pieces, most: number): Promise<Finding | undefined> {
    const { others } = this.#options;
    const hubs = others
      .hubs()
      .toSorted((one, other) => Number(other === this.#standIn) - Number(one === this.#standIn));
    for (const hub of hubs.slice(0, most)) {
      const found = await findingOf(others.scanAt(hub, headers, body));
      if (typeof found === 'string') continue;
      this.#standIn = hub;
      return found;
    }
    return undefined;
  }

  readonly #scan: Scan = async (headers, body) => {
    const { timeoutMs, maxResponseBytes } = spamFilterLimits;
    const url = new URL('/checkv2', this.#options.settings().spamFilter).href;
    return await this.#options.post({
      url,
      method: 'POST',
      isDirect: true,
      headers,
      body,
      timeoutMs,
      maxResponseBytes,
    });
  };

  #follow(found: Finding, result: SpamResult, logger: Logger): SpamVerdict {
    const { action, score, reason, virus } = found;
    this.#messages[result] += 1;
    if (virus !== undefined) this.#viruses += 1;
    const facts = { action, result, score, reason, virus };
    if (virus !== undefined) logger.warn(facts, 'spam filter: a message has a virus');
    else if (!RESULTS.has(action)) logger.warn(facts, 'spam filter: a custom action is ignored');
    else if (result !== 'clean' && result !== 'junk') logger.info(facts, `spam filter: a message is ${result}`);
    const reply = replyTo(result, found);
    if (reply !== undefined) return { kind: 'stopped', reply };
    const status = printSpamStatus({ ...found, isSpam: SPAM_ACTIONS.includes(action) });
    const subject = action === 'rewrite subject' ? found.subject : undefined;
    return { kind: 'judged', status, subject, ...(result !== 'clean' && { quarantine: causeOf(found, result) }) };
  }
}

/** Returns rspamd's finding, or the reason why there is none. */
function findingOf(response: ReturnType<Scan>): Promise<Finding | string> {
  return response.then(readFinding).catch(messageOf);
}

function causeOf({ virus, score }: Finding, result: SpamResult): QuarantineCause {
  if (virus !== undefined) return { type: 'Malware', reason: virus };
  return { type: result === 'quarantined' ? 'HighConfSpam' : 'Spam', reason: `score ${score.toFixed(1)}` };
}

/** rspamd gives a virus no action and no score unless an administrator configures that. It must not reach an inbox. */
function resultOf({ action, virus }: Finding): SpamResult {
  const result = RESULTS.get(action) ?? 'clean';
  return result === 'clean' && virus !== undefined ? 'junk' : result;
}

/** Undefined: the message is delivered. */
function replyTo(result: SpamResult, { virus, reason }: Finding): Reply | undefined {
  if (result === 'refused') return virus === undefined ? replies.spam.refused(reason) : replies.spam.virus(virus);
  if (result === 'deferred') return replies.spam.later(reason);
  return result === 'discarded' ? replies.spam.discarded : undefined;
}
