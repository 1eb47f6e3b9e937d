/** The rolling upgrade from the latest release. */
import { test } from 'node:test';
import { upgradeTests } from '../support/rolling-upgrade.ts';

for (const { name, options, run } of upgradeTests.slice(-1)) test(name, options, run);
