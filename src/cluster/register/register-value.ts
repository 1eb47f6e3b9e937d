/**
 * What the acceptors keep as text: the document, and for each proposer the id of its last write that is part of it.
 *
 * The ids settle a question that Paxos leaves to its client. If a proposer's accept is lost halfway, another proposer
 * may pick the value up and build on it. The first one then reads a newer document, and the id shows whether its change
 * is part of it. So no change is made twice, and an outcome stays unknown only while there is no majority.
 */
import { assert } from '../../base/assert.ts';
import { Problem } from '../../base/problem.ts';
import { MAX_ACCEPTORS, MAX_NODES, MAX_REGISTER_BRANCHES, MAX_REGISTER_VALUE_BYTES } from '../limits.ts';
import { parseRegisterDocument } from './document-schema.ts';
import type { RegisterDocument } from './register-document.ts';
import { isValidRegisterName } from './valid-name.ts';

const FORMAT = 1;
/** Every node proposes, and an administrator's tool beside each. */
const MAX_PROPOSERS = 2 * MAX_NODES;

/** Begun by a proposer that could not compare all votes (votes/vote-comparison.ts). */
export interface Branch {
  /** The counter of its first ballot. */
  readonly id: number;
  /** The version of the document from which it continued. */
  readonly version: number;
}

export interface RegisterValue {
  readonly document: RegisterDocument;
  /** The id of the last write, by proposer. */
  readonly writes: Readonly<Record<string, string>>;
  /** The last branches that led to this value, oldest first. */
  readonly branches?: readonly Branch[];
  /** Votes that have not responded since the last branch began. While there are any, the others are unverified. */
  readonly absent?: readonly string[];
}

export function encodeRegisterValue(value: RegisterValue): string {
  parseRegisterDocument(value.document);
  const { writes, document, branches, absent = [] } = value;
  const text = JSON.stringify({ format: FORMAT, writes, document, branches, ...(absent.length > 0 && { absent }) });
  assert(Buffer.byteLength(text) <= MAX_REGISTER_VALUE_BYTES, 'The register stays small');
  return text;
}

/** Throws Problem('RegisterDocumentInvalid') or Problem('RegisterFormatUnknown'). */
export function parseRegisterValue(text: string): RegisterValue {
  const value = parseJson(text);
  if (typeof value !== 'object' || value === null) throw invalid('it is not an object');
  const { format, writes, document, branches, absent } = value as Record<string, unknown>;
  if (format !== FORMAT) {
    throw new Problem(
      'RegisterFormatUnknown',
      `Cannot use the cluster register: format ${String(format)}. Update this host.`,
    );
  }
  if (!isWrites(writes)) throw invalid('its list of writes is damaged');
  if (
    !isOptionalList(branches, MAX_REGISTER_BRANCHES, isBranch) ||
    !isOptionalList(absent, MAX_ACCEPTORS, isValidRegisterName)
  )
    throw invalid('its list of branches is damaged');
  return {
    document: parseRegisterDocument(document),
    writes,
    ...(branches && { branches }),
    ...(absent && { absent }),
  };
}

function isOptionalList<T>(
  value: unknown,
  maxLength: number,
  isItem: (item: unknown) => item is T,
): value is T[] | undefined {
  return value === undefined || (Array.isArray(value) && value.length <= maxLength && value.every(isItem));
}

function isBranch(value: unknown): value is Branch {
  if (typeof value !== 'object' || value === null) return false;
  const { id, version } = value as Record<string, unknown>;
  return Number.isSafeInteger(id) && Number.isSafeInteger(version);
}

function parseJson(text: string): unknown {
  if (text.length > MAX_REGISTER_VALUE_BYTES) throw invalid('it is too large');
  try {
    return JSON.parse(text);
  } catch (cause) {
    throw invalid('it is not JSON', cause);
  }
}

function isWrites(value: unknown): value is Record<string, string> {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return false;
  const entries = Object.entries(value);
  if (entries.length > MAX_PROPOSERS) return false;
  return entries.every(([proposer, id]) => isValidRegisterName(proposer) && isValidRegisterName(id));
}

function invalid(state: string, cause?: unknown): Problem {
  return new Problem('RegisterDocumentInvalid', `Cannot use the cluster register: ${state}. See Restore-ClusterVote.`, {
    cause,
  });
}
