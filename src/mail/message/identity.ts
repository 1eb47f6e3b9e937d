/**
 * Derives the ids of a message and its thread (RFC 8474) from the message alone. They are therefore the same in every
 * folder and storage group, after a restore, and after a lossy failover, where a counter would be issued twice. Clients
 * store these ids, so the derivation must never change.
 *
 * A thread is named after its first message, which replies list first in References (RFC 5322 3.6.4). A reply to a
 * reply that has only In-Reply-To is grouped with the other replies to its parent. Looking up parents would fix that,
 * but would make the id depend on what else the mailbox held at the time.
 */
import { sha256 } from '../../base/checksum.ts';
import { FieldNames } from './field-names.ts';
import { findField, findFields, findHeaderEnd } from './header.ts';

export const IDENTITY_BYTES = 16;
/** The rest of a longer header is ignored. */
export const IDENTIFYING_BYTES = 65_536;

export interface MessageIdentity {
  readonly emailId: Uint8Array;
  readonly threadId: Uint8Array;
}

const THREAD_FIELDS = ['references', 'in-reply-to', 'message-id'];
const THREAD_NAMES = new FieldNames(THREAD_FIELDS);

/** `beginning`: at least its header, or IDENTIFYING_BYTES. `checksum`: CRC-32 of all its bytes. */
export function identityOf(beginning: Buffer, sizeBytes: number, checksum: number): MessageIdentity {
  const header = beginning.subarray(0, findHeaderEnd(beginning, 0, Math.min(beginning.length, IDENTIFYING_BYTES)));
  const emailId = idOf(Buffer.concat([Buffer.from(`${sizeBytes} ${checksum} `), header]));
  const root = threadRoot(header);
  return { emailId, threadId: idOf(root === undefined ? emailId : Buffer.from(root, 'latin1')) };
}

function threadRoot(header: Buffer): string | undefined {
  const fields = findFields(header, THREAD_NAMES);
  for (const name of THREAD_FIELDS) {
    const field = findField(fields, name);
    // Some programs fold within an id.
    const value = field && header.toString('latin1', field.valueStart, field.valueEnd).replace(/[ \t\r\n]/g, '');
    const first = /<[^<>]+>/.exec(value ?? '');
    if (first !== null) return first[0];
  }
  return undefined;
}

function idOf(bytes: Uint8Array): Buffer {
  return sha256(bytes).subarray(0, IDENTITY_BYTES);
}
