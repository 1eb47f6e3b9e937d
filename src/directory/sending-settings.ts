/**
 * What administrators have set about mail that leaves: send connectors and DKIM keys. Both stand in the outbox's
 * settings, with secrets that hubs get and nobody else.
 */
import { Problem } from '../base/problem.ts';
import type { RpcHandler } from '../base/rpc.ts';
import type { DkimKey, SigningKey } from '../mail/dkim-key.ts';
import { defaultSendingTimes } from '../mail/outgoing.ts';
import type { SendConnector } from '../mail/send-connector.ts';
import type { MailStore } from '../store/mail-store.ts';
import { TIMES_SETTING } from '../store/plan-outgoing.ts';
import { copyMethods, decodeBody, encodeBody } from './copy-protocol.ts';
import {
  sendingSettingsSchema,
  sendingTimesSchema,
  setConnectorQuestionSchema,
  setKeyQuestionSchema,
} from './outgoing-protocol.ts';
import type { OutgoingAnswer } from './outgoing-service.ts';
import { PEOPLE_SETTING } from './people-settings.ts';

/** Of the settings that are send connectors; the rest of the name is the connector's, in lower case. */
const CONNECTOR = 'connector/';

/** Of those that are DKIM keys; domain and selector follow, in lower case. */
const KEY = 'dkim/';

export function sendConnectors(store: Pick<MailStore, 'outbox'>): readonly SendConnector[] {
  return settingsOf(store, CONNECTOR) as SendConnector[];
}

export function signingKeys(store: Pick<MailStore, 'outbox'>): readonly SigningKey[] {
  return settingsOf(store, KEY) as SigningKey[];
}

/** As they were set: the store's checksums vouch for them. */
function settingsOf({ outbox }: Pick<MailStore, 'outbox'>, kind: string): readonly unknown[] {
  const settings = outbox.settings().filter(({ name }) => name.startsWith(kind));
  return settings.map(({ value }): unknown => JSON.parse(value.toString('utf8')));
}

function shownPart({ domain, selector, algorithm, publicKey, signing, createdMs }: SigningKey): DkimKey {
  return { domain, selector, algorithm, publicKey, signing, createdMs };
}

/** For administrators. */
export function settingsHandlers(
  answer: (carryOut: OutgoingAnswer) => RpcHandler,
): Readonly<Record<string, RpcHandler>> {
  return {
    [copyMethods.sendConnectors]: answer(({ store }) =>
      encodeBody(sendConnectors(store).map(({ password, ...shown }) => ({ ...shown, hasPassword: password !== null }))),
    ),
    [copyMethods.setSendConnector]: answer(async ({ store }, body) => {
      const { name, connector } = decodeBody(setConnectorQuestionSchema, body);
      const key = CONNECTOR + name.toLowerCase();
      const before = sendConnectors(store).find((each) => each.name.toLowerCase() === name.toLowerCase());
      const password = connector?.password === undefined ? (before?.password ?? null) : connector.password;
      await store.outbox.set(key, connector && Buffer.from(JSON.stringify({ ...connector, password })));
      return encodeBody({});
    }),
    [copyMethods.dkimKeys]: answer(({ store }) => encodeBody(signingKeys(store).map(shownPart))),
    [copyMethods.setDkimKey]: answer(async ({ store }, body) => {
      const { domain, selector, key } = decodeBody(setKeyQuestionSchema, body);
      const isThis = (each: SigningKey): boolean => each.domain === domain && each.selector === selector;
      const privateKey = key?.privateKey ?? signingKeys(store).find(isThis)?.privateKey;
      if (key !== null && privateKey === undefined)
        throw new Problem('DkimKeyNotFound', `Cannot change the DKIM key ${selector}: it is not here. Make a new one.`);
      await store.outbox.set(`${KEY}${domain}/${selector}`, key && Buffer.from(JSON.stringify({ ...key, privateKey })));
      return encodeBody({});
    }),
    [copyMethods.sendingTimes]: answer(({ store }) =>
      encodeBody({ ...defaultSendingTimes, ...(settingsOf(store, TIMES_SETTING)[0] as object | undefined) }),
    ),
    [copyMethods.setSendingTimes]: answer(async ({ store }, body) => {
      const times = decodeBody(sendingTimesSchema, body);
      await store.outbox.set(TIMES_SETTING, Buffer.from(JSON.stringify(times)));
      return encodeBody({});
    }),
    [copyMethods.sendingSettings]: answer(({ store }) => {
      const shared = [CONNECTOR, KEY, TIMES_SETTING, PEOPLE_SETTING];
      const own = store.outbox.settings().filter(({ name }) => shared.some((kind) => name.startsWith(kind)));
      return encodeBody({ settings: own.map(({ name, value }) => ({ name, value: value.toString('utf8') })) });
    }),
    [copyMethods.adoptSendingSettings]: answer(async ({ store }, body) => {
      const { settings } = decodeBody(sendingSettingsSchema, body);
      for (const { name, value } of settings) await store.outbox.set(name, Buffer.from(value));
      return encodeBody({});
    }),
  };
}
