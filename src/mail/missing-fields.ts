/**
 * What a message must have before it goes out into the world, and scanners and scripts leave out: many servers take
 * none without it. A mail server that people submit to adds it (RFC 6409 8). It follows from what was accepted, so
 * every hub sends the same.
 */
import { domainToASCII } from 'node:url';
import { findField, findHeaderEnd, parseHeader } from './header.ts';
import { domainOf, type OutgoingMessage } from './outgoing.ts';
import type { TraceField } from './trace-header.ts';

/** `beginning`: of the message; where its header does not end in it, nobody knows what is missing. */
export function missingFields(
  { id, sender, acceptedMs }: Pick<OutgoingMessage, 'id' | 'sender' | 'acceptedMs'>,
  beginning: Buffer,
  isWhole: boolean,
): readonly TraceField[] {
  const end = findHeaderEnd(beginning);
  if (end >= beginning.length && !isWhole) return [];
  const fields = parseHeader(beginning, 0, end);
  const domain = domainToASCII(domainOf(sender)) || 'invalid';
  const added: readonly TraceField[] = [
    { name: 'Date', value: new Date(acceptedMs).toUTCString().replace('GMT', '+0000') },
    { name: 'Message-ID', value: `<${id}@${domain}>` },
  ];
  return added.filter(({ name }) => findField(fields, name.toLowerCase()) === undefined);
}
