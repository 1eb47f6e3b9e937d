import assert from 'node:assert/strict';
import { test } from 'node:test';
import { shownRecords } from './dns-rows.ts';

test('DNS rows: a proposal that has changed is updated, and a failure of a record that is not proposed is shown', () => {
  const spf = { Purpose: 'SPF', Name: 'example.test', Type: 'TXT', Value: 'v=spf1 ~all' };
  const server = (address: string) => ({ Purpose: 'Server', Name: 'mail.example.test', Type: 'A', Value: address });
  const policy = { Purpose: 'MTA-STS', Name: '_mta-sts.example.test', Type: 'TXT', Value: 'v=STSv1; id=1' };
  const records = [spf, server('192.0.2.1'), server('192.0.2.2')];
  const values = (result: string) => {
    const checks = [{ ...spf, Value: 'v=spf1 mx ~all' }, server('192.0.2.2'), { ...policy, Result: result }];
    return shownRecords(records, checks).map((row) => row['Value']);
  };
  assert.deepEqual(values('Warning'), ['v=spf1 mx ~all', '192.0.2.1', '192.0.2.2']);
  assert.deepEqual(values('*FAILED*'), ['v=spf1 mx ~all', '192.0.2.1', '192.0.2.2', '']);
});
