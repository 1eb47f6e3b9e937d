/** Admits mailbox moves to the job process: a few at a time, and one for each mailbox. */
import { temporaryProblem } from '../../base/problem.ts';
import type { MoveJob, MoveResult } from '../../transfer/mailbox-moves.ts';
import type { JobSupervisor } from './job-supervisor.ts';
import { jobLimits } from './limits.ts';

export class MailboxMoves {
  readonly #jobs: JobSupervisor;
  readonly #guids = new Set<string>();

  constructor(jobs: JobSupervisor) {
    this.#jobs = jobs;
  }

  /** Problem('MoveBusy' | 'MailboxTied' | 'MailboxInUse' | 'AddressTaken' | 'MailboxNotFound' | 'JobFailed' | …) */
  async run(request: MoveJob, onProgress: (line: string) => void): Promise<MoveResult> {
    const { guid, from, to } = request;
    if (this.#guids.has(guid) || this.#guids.size >= jobLimits.movesAtOnce) {
      const state = `this host is already moving it, or ${jobLimits.movesAtOnce} others`;
      throw temporaryProblem('MoveBusy', `Cannot move the mailbox: ${state}. Wait for a move to finish.`);
    }
    this.#guids.add(guid);
    try {
      const advice = `No mail is lost: the mailbox is still in ${from}, or on its way to ${to}. Run the command again`;
      return await this.#jobs.run('moveMailbox', request, { action: 'move the mailbox', advice, onProgress });
    } finally {
      this.#guids.delete(guid);
    }
  }
}
