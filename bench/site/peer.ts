/** The same IMAP users, with their incoming mail by LMTP, on our pair and then on Dovecot, which has one copy. */
import { join } from 'node:path';
import { messageOf } from '../../src/base/problem.ts';
import { KIB, MIB } from '../../src/base/units.ts';
import { identityFolders, readIdentity } from '../../src/platform/certificates/identity.ts';
import { NODES } from '../../tests/machines/machines.ts';
import type { Figures, PartOptions } from '../part.ts';
import { milliseconds, printTable, twoDecimals, whole } from '../table.ts';
import { withCleanUp } from './clean-up.ts';
import { startDovecotSite } from './dovecot-site.ts';
import { Pair } from './pair.ts';
import { FIGURES } from './site-targets.ts';
import { audit, measureStep, type Step, type Subject } from './steady.ts';
import { memoryOf } from './usage.ts';

export async function besideDovecot(options: PartOptions, size: number): Promise<Figures> {
  const measure = async (subject: Omit<Subject, 'connectionsPerUser'>): Promise<Step> => {
    const idle = memoryOf(subject.processes);
    return await measureStep({ ...subject, connectionsPerUser: 2 }, size, idle, options.isQuick);
  };
  const { ours, identity } = await withCleanUp(async (owner) => {
    const pair = await Pair.start(owner, options, size);
    const identity = readIdentity(join(pair.machines.folder(NODES[0]), identityFolders.clients));
    // These users arrive within seconds. A keeper that ends during the measurement would add all of its CPU time.
    await pair.untilKeeperHasEnded();
    const ours = await measure({ name: 'IMAP', users: pair.users, processes: () => pair.lastingProcesses() });
    await audit(pair.users);
    return { identity, ours };
  });
  const theirs = await withCleanUp(async (owner) => {
    const { checkHibernation, stop, ...subject } = await startDovecotSite(owner, options.folder, size, identity);
    const step = await measure({ name: 'Dovecot', ...subject });
    checkHibernation();
    // A session that hibernates may hear of a message only with its next command, which must not end the comparison.
    await audit(subject.users).catch((error: unknown) => process.stdout.write(`Dovecot: ${messageOf(error)}\n`));
    await stop();
    return step;
  });
  const ratioOf = (figure: (step: Step) => number): number => figure(ours) / figure(theirs);
  const row = (name: string, figure: (step: Step) => number, print: (value: number) => string) => {
    return [name, print(figure(ours)), print(figure(theirs)), twoDecimals(ratioOf(figure))];
  };
  const [cores, memory] = [({ cores }: Step) => cores('all'), ({ bytes }: Step) => bytes('all') / MIB];
  printTable(
    `site: ${whole(size)} IMAP users, ours on three hosts with two synced copies, Dovecot on one`,
    ['what', 'ours', "Dovecot's", 'ours / theirs'],
    [
      row('cores', cores, twoDecimals),
      row('MiB', memory, whole),
      row('KiB per connection, above the idle server', ({ bytesPerConnection }) => bytesPerConnection / KIB, whole),
      row('p50 ms', ({ medianMs }) => medianMs, milliseconds),
      row('p99 ms', ({ p99Ms }) => p99Ms, milliseconds),
    ],
  );
  return { [FIGURES.peerCores]: ratioOf(cores), [FIGURES.peerMemory]: ratioOf(memory) };
}
