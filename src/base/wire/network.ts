/**
 * The network as the core sees it: ordered, reliable channels of whole frames between named endpoints. In production a
 * channel is a mutual-TLS connection, whose certificate proves the other host's name. In the simulator it is a queue
 * with faults. Channels do not acknowledge delivery: a caller that needs a response uses rpc.ts.
 */
import { MIB } from '../units.ts';

/** `host/service`, for instance `mbx01-node1/cluster` or `mbx01-node1/copy/First Storage Group`. */
export type EndpointName = string;

/** A frame may be given in parts, so that a large one need not be copied. */
export type Frame = Uint8Array | readonly Uint8Array[];

export interface Channel {
  /** Name of the host at the other end, as its certificate proves it. */
  readonly remoteHost: string;
  /** The SHA-256 of that certificate's public key, in hex. */
  readonly remoteKey?: string;
  readonly remoteAddress?: string | undefined;
  /**
   * Queues one frame of at most `maxFrameBytes`, or does nothing after the close. The bytes must not change until
   * `taken` is called, which some channels never do, and which may not happen after the close. The caller may discard
   * the bytes at any time: a channel copies or holds them (discard.ts).
   */
  send(frame: Frame, taken?: () => void): void;
  /** Bytes queued and not yet handed to the network: the measure for back-pressure. */
  readonly unsentBytes: number;
  /** Resolves when `unsentBytes` is below this (highWaterBytes by default), or the channel has closed. */
  drained(belowBytes?: number): Promise<void>;
  /** Stops reading until `resume`, if the network supports that. The sender then waits. */
  pause?(): void;
  resume?(): void;
  /** Set both handlers synchronously on getting the channel. Frames arrive in order, and never after the close. */
  onFrame(handler: (frame: Buffer) => void): void;
  /** Releases a received frame, whose bytes become invalid. Required with `lendsFrames`. */
  giveBack?(frame: Uint8Array): void;
  onClose(handler: (reason: string) => void): void;
  /** Flushes what was sent, then closes. The close handler is called on both sides. */
  close(reason: string): void;
}

export interface ConnectOptions {
  /** Over this cluster network only; otherwise the best that is up. */
  readonly network?: string;
  /** Connects even if the other end presents an unexpected key, which the caller then inspects. */
  readonly anyKey?: boolean;
  /** Allows frames in reused memory, if the transport supports that. The receiver must give each back exactly once. */
  readonly lendsFrames?: boolean;
}

export interface Network {
  /** Problem('Unreachable') when there is no connection within `timeoutMs`, scaled for slow machines. */
  connect(endpoint: EndpointName, timeoutMs: number, options?: ConnectOptions): Promise<Channel>;
  /** Accepts channels for one endpoint of this host, until the returned function is called. */
  listen(endpoint: EndpointName, accept: (channel: Channel) => void): () => void;
}

/** Restricts connections to one cluster network. With null, the best one is used. */
export function overNetwork(network: Network, name: string | null): Network {
  if (name === null) return network;
  return {
    connect: (endpoint, timeoutMs) => network.connect(endpoint, timeoutMs, { network: name }),
    listen: (endpoint, accept) => network.listen(endpoint, accept),
  };
}

export function frameParts(frame: Frame): readonly Uint8Array[] {
  return frame instanceof Uint8Array ? [frame] : frame;
}

export function frameLength(frame: Frame): number {
  return frameParts(frame).reduce((sum, part) => sum + part.length, 0);
}

/** Reasons for which this end closes a channel whose peer may only be slow. A process that dies closes its channels. */
export const silenceReasons = {
  timeout: (limitMs: number) => `nothing was heard for ${limitMs} ms`,
  networkLost: (network: string) => `${network} is lost`,
};

export function isSilenceReason(reason: string): boolean {
  return /^nothing was heard for \d+ ms$| is lost$/.test(reason);
}

export const networkLimits = {
  /** A log record carries a whole message, so a frame must hold the largest one and its envelope. */
  maxFrameBytes: 192 * MIB,
  /** Above this many unsent bytes a sender waits for `drained()`. */
  highWaterBytes: 4 * MIB,
};
