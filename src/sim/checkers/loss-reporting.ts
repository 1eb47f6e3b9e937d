/**
 * S7, async mode: a copy that takes over without all acknowledged records notes the loss in the register, and lacks no
 * more than the dial allows.
 */
import { epochOf, formatLsn } from '../../base/lsn.ts';
import { DIAL_LOG_FILES } from '../../cluster/decisions/estimate-loss.ts';
import { member, type RegisterDocument, serverOf } from '../../cluster/register/register-document.ts';
import type { SimulatedHost } from '../host/simulated-host.ts';
import { type Checker, type SimulatedCluster, STORAGE_GROUP, Violation } from '../simulated-cluster.ts';

export class LossesAreRecorded implements Checker {
  readonly name = 'losses are recorded';
  readonly #cluster: SimulatedCluster;
  #promisedLsn = 0;

  constructor(cluster: SimulatedCluster) {
    this.#cluster = cluster;
  }

  answered(_host: SimulatedHost, _epoch: number, lsn: number): void {
    this.#promisedLsn = Math.max(this.#promisedLsn, lsn);
  }

  chosen(before: RegisterDocument | undefined, after: RegisterDocument): void {
    const was = before && member(before.storageGroups, STORAGE_GROUP);
    const group = member(after.storageGroups, STORAGE_GROUP);
    if (group?.mode !== 'async' || was === undefined || group.active === null || group.epoch === was.epoch) return;
    if (group.active === was.active) return;
    const successor = this.#cluster.host(group.active);
    // A takeover that one vote accepted may be chosen only together with the successor's next epoch.
    const lossy = group.lossy !== undefined && group.lossy.epoch > was.epoch ? group.lossy : undefined;
    // A successor that gave up before it served takes over again. Its first takeover has recorded the same loss.
    const isRecorded = group.lossy?.to === successor.name && group.lossy.epoch > epochOf(this.#promisedLsn);
    if (successor.durableLsn < this.#promisedLsn && !isRecorded) {
      throw new Violation(
        'S7',
        `${successor.name} takes over with a log up to ${formatLsn(successor.durableLsn)}, promised was ${formatLsn(this.#promisedLsn)}, and no loss is recorded`,
      );
    }
    // Shared files are opened after the takeover, and none of them is missing.
    if (group.sharedStorage) return;
    // Exceeding the dial needs an administrator's order, given now or by a time limit. The register records that cause.
    if (lossy !== undefined && lossy.cause !== 'dial') return;
    const dial = serverOf(after, STORAGE_GROUP)?.record.autoDatabaseMountDial ?? 'Lossless';
    const missing = was.hint.generation - (successor.view?.generation ?? 0);
    if (missing <= DIAL_LOG_FILES[dial]) return;
    throw new Violation('S7', `${successor.name} takes over without ${missing} log files, more than ${dial} tolerates`);
  }
}
