/**
 * The network as the core sees it: ordered, reliable channels of whole frames between named endpoints, until they
 * close. In production a channel is a mutual-TLS connection whose certificate proved the name of the other host; in a
 * simulation it is a queue with faults. Nothing is known about delivery beyond "closed": whoever needs an answer asks
 * for one (base/wire/rpc.ts).
 */
import { MIB } from '../units.ts';

/** `host/service`, for instance `mbx01-node1/cluster` or `mbx01-node1/copy/First Storage Group`. */
export type EndpointName = string;

/** In parts that stand behind each other a large one need not be copied to be sent. */
export type Frame = Uint8Array | readonly Uint8Array[];

export interface Channel {
  /** Name of the host at the other end, as its certificate proves it. */
  readonly remoteHost: string;
  /** Of that certificate: SHA-256 of the public key, in hex. */
  readonly remoteKey?: string;
  readonly remoteAddress?: string | undefined;
  /**
   * Queues one frame, at most `maxFrameBytes` long, whose bytes do not change any more. After the close it does
   * nothing. `taken`: they may change again. It is not called by every kind of channel, nor always after the close.
   * They may be discarded at any time: a channel copies them, or holds them (discard.ts).
   */
  send(frame: Frame, taken?: () => void): void;
  /** Bytes queued and not yet handed to the network: the measure for back-pressure. */
  readonly unsentBytes: number;
  /** Resolves when `unsentBytes` is below this (highWaterBytes, if nothing is said), or the channel has closed. */
  drained(belowBytes?: number): Promise<void>;
  /** Takes no further frames from the network until `resume`, where the network can do that: the sender then waits. */
  pause?(): void;
  resume?(): void;
  /** One handler each, set synchronously by whoever gets the channel; frames arrive in order, never after the close. */
  onFrame(handler: (frame: Buffer) => void): void;
  /** Nobody looks at this one any more, and its bytes are gone. A must where frames are lent (ConnectOptions). */
  giveBack?(frame: Uint8Array): void;
  onClose(handler: (reason: string) => void): void;
  /** Flushes what was sent, then closes. The close handler is called on both sides. */
  close(reason: string): void;
}

export interface ConnectOptions {
  /** Over this cluster network only; otherwise the best that is up. */
  readonly network?: string;
  /** Also where the other end shows another key than it is known by: somebody is about to look at it. */
  readonly anyKey?: boolean;
  /**
   * Frames may lie in memory that is used again: whoever takes them gives each one back, once and in the end. The way
   * to the other end decides whether they do.
   */
  readonly lendsFrames?: boolean;
}

export interface Network {
  /** Problem('Unreachable') when there is no connection within `timeoutMs`. */
  connect(endpoint: EndpointName, timeoutMs: number, options?: ConnectOptions): Promise<Channel>;
  /** Accepts channels for one endpoint of this host; returns the undo. */
  listen(endpoint: EndpointName, accept: (channel: Channel) => void): () => void;
}

/** What connects over one cluster network and no other; null: over the best one. */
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
