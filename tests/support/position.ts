/** Log positions as commands print them. */
import { makeLsn } from '../../src/base/lsn.ts';

/** Converts `epoch:number`, so that positions can be compared. An empty position is 0. */
export function lsnOf(position: unknown): number {
  const [epoch = 0, number = 0] = typeof position === 'string' ? position.split(':').map(Number) : [];
  return makeLsn(epoch, number);
}
