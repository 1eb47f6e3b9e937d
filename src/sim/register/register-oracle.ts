/**
 * The checkers' global view of the register: what a majority of the votes has stored at this moment. A write that is
 * not synced does not count, because the vote has not replied yet, and a power loss may undo it.
 */
import { isProblem } from '../../base/problem.ts';
import type { RegisterDocument } from '../../cluster/register/register-document.ts';
import { parseRegisterValue } from '../../cluster/register/register-value.ts';
import { majorityOf } from '../../cluster/register/vote-set.ts';
import { type Accepted, compareBallots } from '../../cluster/votes/acceptor.ts';
import { decodeAcceptorState } from '../../cluster/votes/acceptor-codec.ts';
import type { AcceptorState } from '../../cluster/votes/acceptor-state.ts';
import { decodedLast } from '../machine/cached-decoder.ts';
import type { SimulatedDisk } from '../machine/simulated-disk.ts';
import type { MovingVotes } from './reconfigurable-register.ts';

type OnChosen = (before: RegisterDocument | undefined, after: RegisterDocument) => void;

export class TrueRegister {
  readonly disks: readonly SimulatedDisk[];
  readonly #voteFile: string;
  readonly #decoders = new Map<SimulatedDisk, (bytes: Buffer) => AcceptorState>();
  readonly #read = new Map<SimulatedDisk, { readonly stamp: number; readonly accepted: Accepted | undefined }>();
  /** The stamp of each disk's vote file at the last reading. */
  #stamps: readonly number[] = [];
  #last: { accepted: Accepted; document: RegisterDocument } | undefined;
  #parsed: { readonly text: string; readonly document: RegisterDocument } | undefined;
  /** By host: its newest renewal, and when a majority had it. */
  readonly #renewals = new Map<string, { readonly mark: string; readonly atMs: number }>();
  /** Ballots above `#told`, with the votes that have accepted each, whatever became of them since. */
  #acceptances: { readonly accepted: Accepted; readonly disks: Set<SimulatedDisk> }[] = [];
  #told: Accepted | undefined;
  readonly #onChosen: OnChosen;
  readonly #moving: MovingVotes | undefined;

  /** With `moving`, the set of votes changes and that object decides. `disks` are then only those of the first set. */
  constructor(disks: readonly SimulatedDisk[], voteFile: string, onChosen: OnChosen, moving?: MovingVotes) {
    this.#moving = moving;
    this.disks = disks;
    this.#voteFile = voteFile;
    for (const disk of disks) this.#decoders.set(disk, decodedLast(decodeAcceptorState));
    this.#onChosen = onChosen;
  }

  /** The newest value that a majority has accepted; it stays chosen whatever becomes of the votes. */
  chosen(): RegisterDocument | undefined {
    if (this.#moving !== undefined) return this.#moving.chosen;
    const stamps = this.disks.map((disk) => this.#stampOf(disk));
    if (stamps.every((stamp, index) => stamp === this.#stamps[index])) return this.#last?.document;
    this.#stamps = stamps;
    const accepted = this.disks.flatMap((disk) => this.#acceptedOn(disk) ?? []);
    for (const candidate of accepted) {
      const same = accepted.filter((other) => compareBallots(other.ballot, candidate.ballot) === 0).length;
      const isNewer = this.#last === undefined || compareBallots(candidate.ballot, this.#last.accepted.ballot) > 0;
      if (same >= majorityOf(this.disks.length) && isNewer) {
        const before = this.#last?.document;
        this.#last = { accepted: candidate, document: this.#documentOf(candidate.value) };
        this.#onChosen(before, this.#last.document);
      }
    }
    return this.#last?.document;
  }

  /** Whether every vote that is not on `disk` has accepted the chosen value, or a later one. */
  isHeldWithout(disk: SimulatedDisk): boolean {
    const chosen = this.chosen() && this.#last?.accepted;
    const others = this.disks.filter((each) => each !== disk).map((each) => this.#acceptedOn(each));
    return chosen === undefined || others.every((each) => each && compareBallots(each.ballot, chosen.ballot) >= 0);
  }

  /** A majority of the votes was rolled back: what they had chosen since is no longer the register. */
  forget(): void {
    this.#stamps = [];
    this.#last = undefined;
    this.#told = undefined;
    this.#acceptances = [];
  }

  /** Whether the vote with this index has accepted a value, and can be read. */
  isReadable(vote: number): boolean {
    const disk = this.disks[vote];
    return disk !== undefined && this.#acceptedOn(disk) !== undefined;
  }

  /** The vote with this index is about to reply. Its disk may already have been rolled back, and then shows nothing. */
  noteReply(vote: number, accepted: Accepted | undefined): void {
    const disk = this.disks[vote];
    if (disk !== undefined && this.#moving === undefined) this.#noteAcceptance(disk, accepted);
  }

  /** Called whenever a vote has stored something. */
  noteStored(nowMs: number): void {
    for (const [host, { incarnation, lease }] of Object.entries(this.#toldChosen()?.nodes ?? {})) {
      const mark = `${incarnation}/${lease}`;
      if (this.#renewals.get(host)?.mark !== mark) this.#renewals.set(host, { mark, atMs: nowMs });
    }
  }

  /** True time of the newest renewal of a host's lease, never earlier than it was sent. */
  renewedMs(host: string): number | undefined {
    return this.#renewals.get(host)?.atMs;
  }

  /**
   * The newest value that a host may consider chosen. A vote's reply may still be in flight when the vote is lost or
   * accepts a higher ballot, and the host counts it together with an accept that is stored only now. No majority had
   * both at one moment, so it is not what `chosen` means.
   */
  #toldChosen(): RegisterDocument | undefined {
    const chosen = this.chosen();
    if (this.#moving !== undefined) return chosen;
    for (const disk of this.disks) this.#noteAcceptance(disk, this.#acceptedOn(disk));
    const told = this.#told;
    return told !== undefined && isAbove(told, this.#last?.accepted) ? this.#documentOf(told.value) : chosen;
  }

  #noteAcceptance(disk: SimulatedDisk, accepted: Accepted | undefined): void {
    if (accepted === undefined || !isAbove(accepted, this.#told)) return;
    const known = this.#acceptances.find((each) => compareBallots(each.accepted.ballot, accepted.ballot) === 0);
    const disks = (known?.disks ?? new Set<SimulatedDisk>()).add(disk);
    if (known === undefined) this.#acceptances.push({ accepted, disks });
    if (disks.size < majorityOf(this.disks.length)) return;
    this.#told = accepted;
    this.#acceptances = this.#acceptances.filter((each) => isAbove(each.accepted, accepted));
  }

  #documentOf(text: string): RegisterDocument {
    if (this.#parsed?.text !== text) this.#parsed = { text, document: parseRegisterValue(text).document };
    return this.#parsed.document;
  }

  /** Under some planted bugs a vote's file is never durable. Its current content counts then. */
  #stampOf(disk: SimulatedDisk): number {
    return disk.durableStampOf(this.#voteFile) || disk.stampOf(this.#voteFile);
  }

  #acceptedOn(disk: SimulatedDisk): Accepted | undefined {
    const stamp = this.#stampOf(disk);
    const known = this.#read.get(disk);
    if (known?.stamp === stamp) return known.accepted;
    const accepted = this.#readAccepted(disk);
    this.#read.set(disk, { stamp, accepted });
    return accepted;
  }

  /** A vote that cannot be read counts for nothing. */
  #readAccepted(disk: SimulatedDisk): Accepted | undefined {
    const size = disk.size(this.#voteFile);
    if (size === undefined) return undefined;
    const bytes = disk.durable(this.#voteFile) ?? disk.read(this.#voteFile, 0, size);
    try {
      return this.#decoders.get(disk)?.(bytes).accepted;
    } catch (error) {
      if (isProblem(error)) return undefined;
      throw error;
    }
  }
}

function isAbove(one: Accepted, other: Accepted | undefined): boolean {
  return other === undefined || compareBallots(one.ballot, other.ballot) > 0;
}
