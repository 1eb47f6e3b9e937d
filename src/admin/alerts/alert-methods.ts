/** The requests about a host's alerts. A test alert is sent by the same process as real ones. */
import * as v from 'valibot';
import { commandHosts } from '../../base/wire/callers.ts';
import { defineMethod, type ResponseOf } from '../../base/wire/method.ts';
import { unchecked } from '../../base/wire/schemas.ts';
import type { AlertSettings } from '../../settings/alert-settings.ts';

/** A destination that has not responded by then has failed the test. */
export const TEST_ALERT_MS = 35_000;

const test = {
  callers: commandHosts,
  timeoutMs: TEST_ALERT_MS + 5_000,
  response: v.array(v.object({ destination: v.string(), error: v.nullable(v.string()) })),
};

export const testAlertMethod = defineMethod('test-alert', test);
export const testWitnessAlertMethod = defineMethod('test-witness-alert', test);

/** A witness that reaches no node asks the other hosts whether they report that. */
export const alertSenderMethod = defineMethod('alert-sender', {
  callers: ['witness'],
  timeoutMs: 2_500,
  response: v.object({ sendsAlerts: v.boolean(), hasAlertFile: v.boolean(), hasRaised: v.boolean() }),
});

/** For a witness that cannot read the register itself, as when it is on a quorum disk. */
export const alertSettingsMethod = defineMethod('alert-settings', {
  callers: ['witness'],
  timeoutMs: 2_500,
  response: unchecked<AlertSettings>(),
});

export type TestAlertResults = ResponseOf<typeof testAlertMethod>;
export type AlertSender = ResponseOf<typeof alertSenderMethod>;
