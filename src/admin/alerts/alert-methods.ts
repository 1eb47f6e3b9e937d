/** The request for a test alert. The host's access process sends it, as it does real ones. */
import * as v from 'valibot';
import { commandHosts } from '../../base/wire/callers.ts';
import { defineMethod, type ResponseOf } from '../../base/wire/method.ts';

/** A destination that has not responded by then has failed the test. */
export const TEST_ALERT_MS = 35_000;

export const testAlertMethod = defineMethod('test-alert', {
  callers: commandHosts,
  timeoutMs: TEST_ALERT_MS + 5_000,
  level: 8,
  response: v.array(v.object({ destination: v.string(), error: v.nullable(v.string()) })),
});

export type TestAlertResults = ResponseOf<typeof testAlertMethod>;
