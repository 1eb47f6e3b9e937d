/** Extracts the messages that a record of any kind carries. */
import type { Fact } from '../facts.ts';

export interface CarriedMessage {
  readonly bodyId: number;
  readonly structure: Buffer;
  readonly bytes: Buffer;
}

export function carriedMessages(fact: Fact): readonly CarriedMessage[] {
  switch (fact.type) {
    case 'MessageDelivered':
    case 'OutgoingAccepted':
      return [fact];
    case 'MessagesAppended':
    case 'MessagesMerged':
      return fact.messages;
    case 'ItemsArrived':
      return fact.items;
    default:
      return [];
  }
}

/** The same record with other bytes in its messages. */
export function withBytes(fact: Fact, bytesOf: (message: CarriedMessage) => Buffer): Fact {
  const change = <T extends CarriedMessage>(message: T): T => ({ ...message, bytes: bytesOf(message) });
  switch (fact.type) {
    case 'MessageDelivered':
    case 'OutgoingAccepted':
      return change(fact);
    case 'MessagesAppended':
      return { ...fact, messages: fact.messages.map(change) };
    case 'MessagesMerged':
      return { ...fact, messages: fact.messages.map(change) };
    case 'ItemsArrived':
      return { ...fact, items: fact.items.map(change) };
    default:
      return fact;
  }
}
