import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import * as fc from 'fast-check';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { smtpSenderLimits } from '../limits.ts';
import { ConnectionPool, type PooledConnection } from './connection-pool.ts';

interface Connection extends PooledConnection {
  readonly key: string;
}

test('connection pool: any mix of logins and failures: the limit holds, also while closing, and all are served', async () => {
  const use = fc.record({ key: fc.constantFrom('a', 'b'), fails: fc.boolean() });
  const property = fc.property(
    fc.integer({ min: 1, max: 4 }),
    fc.array(use, { size: 'medium' }),
    async (limit, uses) => {
      const pool = new ConnectionPool<Connection>(new ManualClock());
      const open = new Set<Connection>();
      const connect = (key: string): Connection => {
        const close = (): void => void open.delete(connection);
        const connection = { key, close, quit: () => nextTurn().then(close) };
        assert.ok(open.add(connection).size <= limit);
        return connection;
      };
      const run = async ({ key, fails }: { key: string; fails: boolean }): Promise<void> => {
        const slot = await pool.acquire({ server: 'relay:25', key, limit });
        const connection = slot?.idle ?? connect(key);
        assert.ok(connection.key === key && open.has(connection));
        await nextTurn();
        if (fails) connection.close();
        slot?.release(fails ? undefined : connection);
      };
      await Promise.all(uses.map(run));
      pool.close();
      await nextTurn();
      assert.equal(open.size, 0);
    },
  );
  await fc.assert(property, { seed: Number(process.env['HOLDFAST_SEED'] ?? 1) });
});

test('connection pool: a server that hangs: others are not held up, and the wait ends', async () => {
  const clock = new ManualClock();
  const pool = new ConnectionPool<Connection>(clock);
  const acquire = (server: string) => pool.acquire({ server, key: '', limit: 1 });
  await acquire('hanging:25');
  const waiting = acquire('hanging:25');
  assert.ok(await acquire('other:25'));
  await clock.advance(smtpSenderLimits.slotWaitMs);
  assert.equal(await waiting, undefined);
});
