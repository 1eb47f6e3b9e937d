/** The rolling upgrade from each release before the latest, which tests/upgrade covers. */
import { test } from 'node:test';
import { upgradeTests } from '../support/rolling-upgrade.ts';

for (const { name, options, run } of upgradeTests.slice(0, -1)) test(name, options, run);
