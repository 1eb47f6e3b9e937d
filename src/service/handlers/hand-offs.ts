/**
 * Planned moves as the host carries them out that serves: it hands over, wakes the target, and waits until it serves.
 */
import { hostMethods } from '../../admin/host-methods.ts';
import { pollUntil } from '../../base/async/poll.ts';
import { Problem, temporaryProblem } from '../../base/problem.ts';
import type { RequestOf } from '../../base/wire/method.ts';
import { hostOf, isOn } from '../../cluster/copy-name.ts';
import { recordMove } from '../../cluster/register/configuration-changes.ts';
import type { Register } from '../../cluster/register/register.ts';
import { member, type RegisterDocument } from '../../cluster/register/register-document.ts';
import type { ClusterReports, ClusterReportsOptions } from '../commands/cluster-reports.ts';

const REGISTER_TIMEOUT_MS = 3_000;
const MOVED_WAIT = { limitMs: 15_000, pauseMs: 25 };

type HandOffOptions = ClusterReportsOptions & { readonly register: Register };

export class HandOffs {
  readonly #options: HandOffOptions;
  readonly #reports: ClusterReports;

  constructor(options: HandOffOptions, reports: ClusterReports) {
    this.#options = options;
    this.#reports = reports;
  }

  /** All of its storage groups that are active here. Problem('MoveFailed' | 'MoveUnfinished') */
  async server(document: RegisterDocument, order: RequestOf<typeof hostMethods.handOff>): Promise<void> {
    const { config, register, clock, logger } = this.#options;
    const { clusteredMailboxServer: name, target, comment } = order;
    const startedMs = clock.monotonicMs();
    const groups = (member(document.clusteredMailboxServers, name)?.storageGroups ?? []).filter((group) =>
      isOn(member(document.storageGroups, group)?.active, config.host),
    );
    for (const storageGroup of groups) await this.storageGroup({ storageGroup, target });
    const move = { from: config.host, to: target, comment, atMs: Math.floor(clock.wallMs()) };
    await register.change((current) => current && recordMove(current, name, move), { timeoutMs: REGISTER_TIMEOUT_MS });
    logger.info(
      { ...move, elapsedMs: Math.round(clock.monotonicMs() - startedMs), event: 100 },
      'a clustered mailbox server was moved',
    );
  }

  /** Problem('MoveFailed' | 'MoveUnfinished') */
  async storageGroup({ storageGroup, target }: RequestOf<typeof hostMethods.handOffGroup>): Promise<void> {
    const { cluster, config, links } = this.#options;
    const response = await cluster.handOff(storageGroup, target);
    if (response.kind !== 'moved') {
      throw temporaryProblem(
        'MoveFailed',
        `Cannot move ${storageGroup} to ${target}: ${response.reason}. Get-ClusteredMailboxServerStatus says where it is now.`,
      );
    }
    if (isOn(target, config.host)) cluster.nudge();
    else await links.ask(hostOf(target), hostMethods.nudge, undefined);
    await this.#untilActive(storageGroup, target);
  }

  async #untilActive(storageGroup: string, copy: string): Promise<void> {
    const isActive = async (): Promise<boolean> => {
      const reports = await this.#reports.ofCopiesOn(hostOf(copy));
      return reports.find((each) => each.storageGroup === storageGroup && each.host === copy)?.view?.state === 'active';
    };
    if (await pollUntil(this.#options.clock, MOVED_WAIT, isActive)) return;
    throw new Problem(
      'MoveUnfinished',
      `Cannot confirm that ${storageGroup} serves on ${copy} yet: it was moved, but is not active after ${MOVED_WAIT.limitMs} ms. See Get-StorageGroupCopyStatus.`,
    );
  }
}
