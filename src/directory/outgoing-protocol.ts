/** What hubs and administrators ask the active copy about mail that leaves. Part of the mail service's protocol. */
import * as v from 'valibot';
import { deliveryLimits } from '../mail/delivery.ts';
import { dkimAlgorithms, dkimSignings } from '../mail/dkim-key.ts';
import { outgoingLimits } from '../mail/outgoing.ts';
import { directoryLimits } from './limits.ts';

const text = (maxCharacters: number) => v.pipe(v.string(), v.maxLength(maxCharacters));
const count = v.pipe(v.number(), v.safeInteger(), v.minValue(0));
const address = text(deliveryLimits.maxAddressBytes);
const domain = text(deliveryLimits.maxAddressBytes);

/** May mail to this address leave? */
export const wayOutQuestionSchema = v.strictObject({ address });
export const wayOutAnswerSchema = v.strictObject({ isOpen: v.boolean() });

const smartHostSchema = v.strictObject({ host: text(255), port: count });

/** With the password: for hubs alone. */
const connectorSchema = v.strictObject({
  name: text(directoryLimits.maxConnectorNameCharacters),
  addressSpaces: v.pipe(v.array(domain), v.maxLength(directoryLimits.maxAddressSpaces)),
  smartHosts: v.pipe(v.array(smartHostSchema), v.maxLength(directoryLimits.maxSmartHosts)),
  user: v.nullable(text(deliveryLimits.maxAddressBytes)),
  password: v.nullable(text(directoryLimits.maxCredentialCharacters)),
  fqdn: v.nullable(text(255)),
  requiresTls: v.boolean(),
  isEnabled: v.boolean(),
});

const signingKeySchema = v.strictObject({
  domain,
  selector: text(63),
  algorithm: v.picklist(dkimAlgorithms),
  publicKey: text(directoryLimits.maxKeyCharacters),
  signing: v.picklist(dkimSignings),
  createdMs: count,
  /** For hubs alone. */
  privateKey: text(directoryLimits.maxKeyCharacters),
});

const ids = v.pipe(v.array(count), v.maxLength(directoryLimits.maxHeldMessages));

/**
 * `holding`: all that the hub is busy with, and nothing else is its. `room`, `roomBytes`: for so much
 * more. `places`: as in outgoing-places.ts.
 */
export const takeQuestionSchema = v.strictObject({
  holding: ids,
  room: v.pipe(count, v.maxValue(directoryLimits.maxHeldMessages)),
  roomBytes: count,
  places: v.strictObject({
    perDomain: count,
    slow: v.pipe(v.array(domain), v.maxLength(directoryLimits.maxHeldMessages)),
    maxSlow: count,
  }),
});

const workSchema = v.strictObject({
  id: count,
  /** As in the logs. */
  messageId: v.string(),
  sender: v.string(),
  sizeBytes: count,
  /** Those who are to be tried now. */
  recipients: v.pipe(v.array(v.string()), v.maxLength(deliveryLimits.maxRecipients)),
  /** How it arrives in mailboxes here; absent when it is for other domains only. */
  arrival: v.optional(
    v.strictObject({ deliveryId: text(2 * deliveryLimits.idBytes), acceptedMs: count, trace: v.string() }),
  ),
});
export type OutgoingWorkItem = v.InferOutput<typeof workSchema>;

/** `kept`: those of `holding` that are still the hub's, for `leaseMs` from when it asked. */
export const takeAnswerSchema = v.strictObject({
  kept: ids,
  leaseMs: count,
  work: v.pipe(v.array(workSchema), v.maxLength(directoryLimits.maxHeldMessages)),
  connectors: v.array(connectorSchema),
  signingKeys: v.optional(v.array(signingKeySchema)),
  /** How often administrators have wanted something tried at once, since this copy serves. */
  retries: v.optional(count),
});

/**
 * The answer is a piece of the message with its Received field, from this byte on. The last one is shorter than the
 * others. `asItCame`: without that field, for a mailbox here.
 */
export const contentsOfOutgoingSchema = v.strictObject({ id: count, from: count, asItCame: v.optional(v.boolean()) });

export const resultsQuestionSchema = v.strictObject({
  id: count,
  results: v.pipe(
    v.array(
      v.strictObject({
        address: v.string(),
        outcome: v.picklist(['delivered', 'deferred', 'refused']),
        reply: text(outgoingLimits.maxReplyCharacters),
      }),
    ),
    v.maxLength(deliveryLimits.maxRecipients),
  ),
});

const selectionSchema = v.strictObject({ domain: v.nullable(domain), messageId: v.nullable(text(64)) });

/** For administrators: what waits. */
export const listQuestionSchema = v.strictObject({
  ...selectionSchema.entries,
  limit: v.pipe(count, v.maxValue(directoryLimits.maxItemsPerQuestion)),
});

/** The answer is a piece of the message, as for a hub. */
export const exportQuestionSchema = v.strictObject({ messageId: text(64), from: count });

/** `return`: its sender is told. */
export const changeQuestionSchema = v.strictObject({
  ...selectionSchema.entries,
  action: v.picklist(['retry', 'remove', 'return']),
});

export const holdQuestionSchema = v.strictObject({ domain, isHeld: v.boolean() });

/** Null: it is removed. Without a password the one that is there stays. */
export const setConnectorQuestionSchema = v.strictObject({
  name: text(directoryLimits.maxConnectorNameCharacters),
  connector: v.nullable(
    v.strictObject({ ...connectorSchema.entries, password: v.optional(connectorSchema.entries.password) }),
  ),
});

/** `key` null: it is removed. Without its secret half the one that is there stays. */
export const setKeyQuestionSchema = v.strictObject({
  domain,
  selector: text(63),
  key: v.nullable(
    v.strictObject({
      ...signingKeySchema.entries,
      privateKey: v.optional(signingKeySchema.entries.privateKey),
    }),
  ),
});

/** Send connectors and DKIM keys, as a storage group keeps them. */
export const sendingSettingsSchema = v.strictObject({
  settings: v.array(v.strictObject({ name: v.string(), value: v.string() })),
});

export const sendingTimesSchema = v.strictObject({ delayedAfterMs: count, expiresAfterMs: count });
