/** Assembles the hub from its core and its listeners. */

import type { Server, Socket } from 'node:net';
import { ConnectionLimiter, type ConnectionLimits } from '../base/wire/connection-limiter.ts';
import { defaultSmtpConnections, defaultTransportSettings } from '../settings/transport-settings.ts';
import { HubCore, type HubCoreOptions, type HubStatus } from './hub-core.ts';
import { receptionLimits } from './limits.ts';
import type { IncomingMessage, Verdict } from './reception/acceptance.ts';
import { knownClients } from './reception/known-clients.ts';
import { ReceivingMemory } from './reception/receiving-memory.ts';
import type { ReceptionKind, ReceptionPorts } from './reception/reception-ports.ts';
import { type ServerCertificate, SmtpListener, type SmtpListenerOptions } from './reception/smtp-listener.ts';
import { receiveSubmission } from './submission/submission-receiver.ts';

export interface HubListener {
  readonly kind: ReceptionKind;
  readonly address: string;
  readonly port: number;
  /** If absent, clients begin in plain text, and may switch to TLS with STARTTLS. */
  readonly implicitTls?: boolean;
}

export interface HubOptions extends HubCoreOptions {
  readonly listeners: readonly HubListener[];
  /** The hub's name in Received fields. */
  readonly hostName: string;
  /** The name in the greeting, read at each connection. Default: `hostName`. */
  readonly greetsAs?: () => string;
  /** Called with each server before it listens. `refuse` tells a client that there is no room, and closes. */
  readonly prepare?: (server: Server, refuse: (socket: Socket) => void) => void;
  readonly certificate: ServerCertificate;
  readonly allowPlaintextLogin: boolean;
  readonly login: ReceptionPorts['login'];
  readonly checks?: ReceptionPorts['checks'];
  readonly spamFilter?: ReceptionPorts['spamFilter'];
  readonly probeKey?: NonNullable<ReceptionPorts['probeKey']>;
  /** Reports each verdict, with the time since the message's last byte. */
  readonly onAnswered?: (verdict: Verdict, elapsedMs: number) => void;
  /** Read at each connection. If absent, the default limits apply. */
  readonly connections?: () => ConnectionLimits;
  /** Overrides for limits.ts. */
  readonly limits?: HubCoreOptions['limits'] & Partial<typeof receptionLimits>;
}

export interface Hub extends Pick<HubCore, 'addStorageGroup' | 'removeStorageGroup' | 'policy'> {
  /** Ports as bound, in the order of `listeners`. */
  readonly ports: readonly number[];
  /** In the same order. They also accept connections that were received on other sockets. */
  readonly servers: readonly Server[];
  status(): HubStatus;
  setOtherHubs(others: readonly string[]): void;
  /** Applies to new TLS handshakes. */
  showCertificate(certificate: ServerCertificate): void;
  /** Refuses new clients, and replies to the messages that are being accepted. The queues stay for the next start. */
  close(): Promise<void>;
}

/** Rejects when a queue cannot be read or a port cannot be bound; everything is closed again in that case. */
export async function startHub(options: HubOptions): Promise<Hub> {
  const core = await HubCore.open(options);
  const listeners = makeListeners(options, core);
  for (const listener of listeners) options.prepare?.(listener.server, (socket) => listener.refuseConnection(socket));
  const close = async () => {
    await Promise.all(listeners.map((listener) => listener.stop()));
    await core.close();
  };
  try {
    const ports: number[] = [];
    for (const [index, { address, port }] of options.listeners.entries()) {
      ports.push((await listeners[index]?.start(address, port)) ?? port);
    }
    const showCertificate: Hub['showCertificate'] = ({ certificate: cert, key }) => {
      for (const listener of listeners) listener.updateSecureContext({ cert, key });
    };
    return {
      ports,
      servers: listeners.map((listener) => listener.server),
      close,
      showCertificate,
      status: () => core.status(),
      policy: () => core.policy(),
      setOtherHubs: (others) => core.setOtherHubs(others),
      addStorageGroup: (group) => core.addStorageGroup(group),
      removeStorageGroup: (storageGroup) => core.removeStorageGroup(storageGroup),
    };
  } catch (error) {
    await close();
    throw error;
  }
}

/** Also lets the hub take JMAP submissions, which share the listeners' checks and memory. */
export function makeListeners(options: HubOptions, core: HubCore): SmtpListener[] {
  const { clock } = options;
  const limits = { ...receptionLimits, ...options.limits };
  const memory = new ReceivingMemory(clock, limits);
  const room = new ConnectionLimiter(options.connections ?? (() => defaultSmtpConnections));
  const { settings = () => defaultTransportSettings } = options;
  const clientAt = knownClients(settings);
  const limitsOf = (kind: ReceptionKind) => ({
    ...limits,
    get maxMessageBytes() {
      return Math.min(limits.maxMessageBytes, settings()[kind === 'submission' ? 'maxSendBytes' : 'maxReceiveBytes']);
    },
  });
  const accept = async (message: IncomingMessage): Promise<Verdict> => {
    const startedMs = clock.monotonicMs();
    const verdict = await core.accept(message);
    if (!message.submission?.isTrial) options.onAnswered?.(verdict, clock.monotonicMs() - startedMs);
    return verdict;
  };
  const portsOf = (kind: ReceptionKind, implicitTls = false): SmtpListenerOptions => ({
    ...options,
    kind,
    implicitTls,
    limits: limitsOf(kind),
    room,
    memory,
    resolve: (recipient, sizeBytes, mayRelay) => core.resolve(recipient, sizeBytes, mayRelay),
    underPrimaryAddress: (mailbox, policy) => core.primaries.of(mailbox, policy),
    outboundRoute: (recipient, storageGroup) => core.outboundRoute(recipient, storageGroup),
    maySendAs: (sender, login) => core.maySendAs(sender, login),
    returnRoute: (recipient) => core.returnRoute(recipient),
    relayRoute: (recipient) => core.relayRoute(recipient),
    dmarcHandling: () => (settings().honorsDmarc ? 'enforce' : settings().junksDmarcFailures ? 'junk' : 'ignore'),
    clientAt,
    policy: () => core.policy(),
    drawIdBasis: () => core.ids.drawBasis(),
    accept,
  });
  core.takeSubmissions((offer, source, finders) =>
    receiveSubmission({ ...portsOf('submission'), source, finders }, offer),
  );
  return options.listeners.map(({ kind, implicitTls }) => new SmtpListener(portsOf(kind, implicitTls)));
}
