/**
 * Update-ClusterCredentials while a witness log counts (K8). It takes the steps of the real command that concern
 * `secrets.key`, and like that it needs every machine. Other faults hit it at any step, and its own end interrupts it.
 */
import { isProblem } from '../../base/problem.ts';
import { hostOf } from '../../cluster/copy-name.ts';
import { advanceReplacement, announceReplacement, finishReplacement } from '../../cluster/credentials/replacement.ts';
import { countingLog } from '../../cluster/register/failover/witness-log.ts';
import type { RegisterDocument } from '../../cluster/register/register-document.ts';
import type { SimulatedHost } from '../host/simulated-host.ts';
import type { SimulatedCluster } from '../simulated-cluster.ts';
import { bothWays, cut, type Fault } from './fault.ts';

const MOST_REPLACEMENTS = 3;
/** In grace periods: the pause before each step, and how long the fault waits for a log to count. */
const STEP_GRACES = 0.05;
const WAIT_GRACES = 3;

export class CredentialCommand {
  readonly #cluster: SimulatedCluster;
  #isInterrupted = false;

  constructor(cluster: SimulatedCluster) {
    this.#cluster = cluster;
  }

  interrupt(): void {
    this.#isInterrupted = true;
  }

  /** Resolves with whether the replacement has finished. `onSwitched` runs once the register names the new key. */
  async run(onSwitched: () => void = () => undefined): Promise<boolean> {
    const { keys } = this.#cluster;
    const key = keys.create();
    const isAt = ({ credentialReplacement: record }: RegisterDocument, step: string): boolean =>
      record?.authority === key && record.step === step;
    await this.#change('announces new credentials', (document) =>
      announceReplacement(document, { authority: key, tokenSha256: key }),
    );
    const hasKey = await this.#onEveryMachine((machine, document) => {
      keys.follow(machine, document);
      return isAt(document, 'announced') && this.#stage(machine, key, document);
    });
    if (!hasKey) return false;
    await this.#change('switches to the new key', (document) => {
      const switched = advanceReplacement(document, key, { step: 'switched' });
      return switched && { ...switched, secretsKeyId: key };
    });
    onSwitched();
    const follows = (machine: string, document: RegisterDocument): boolean =>
      isAt(document, 'switched') && keys.follow(machine, document);
    if (!(await this.#onEveryMachine(follows))) return false;
    await this.#change('retires the old keys', (document) => advanceReplacement(document, key, { step: 'retired' }));
    await this.#change('finishes the replacement', (document) => finishReplacement(document, key));
    const document = this.#cluster.register.chosen();
    const isFinished = document?.secretsKeyId === key && document.credentialReplacement === undefined;
    if (isFinished) keys.retireBefore(key);
    return isFinished && (await this.#onEveryMachine((machine, seen) => keys.follow(machine, seen)));
  }

  #stage(machine: string, key: string, document: RegisterDocument): boolean {
    try {
      this.#cluster.keys.stage(machine, key, document);
    } catch (error) {
      if (!isProblem(error)) throw error;
      this.#cluster.story.tell(machine, error.message);
      this.interrupt();
    }
    return !this.#isInterrupted;
  }

  /** Visits the machines in turn. A step is repeated until it succeeds with the register that its machine has read. */
  async #onEveryMachine(step: (machine: string, document: RegisterDocument) => boolean): Promise<boolean> {
    const { machines, register, timing } = this.#cluster;
    const isDone = (host: SimulatedHost): boolean => {
      const seen = host.isPaused ? undefined : host.service?.status().document;
      // A spare is kept up to date, because a joining machine gets the keys that the others have.
      const document = this.#cluster.hosts.includes(host) ? seen : register.chosen();
      return document !== undefined && step(host.name, document);
    };
    for (const host of machines.filter(({ name }) => hostOf(name) === name)) {
      do {
        await this.#cluster.sleep(STEP_GRACES * timing.graceMs);
        if (this.#isInterrupted) return false;
      } while (!isDone(host));
    }
    return true;
  }

  #change(what: string, change: (document: RegisterDocument) => RegisterDocument | undefined): Promise<void> {
    return new Promise((resolve) => this.#cluster.administrator.change(what, change, resolve));
  }
}

export const credentialFaults = {
  /** The active node is cut off from the others, so that all machines run while a log counts. */
  'credentials replaced': (cluster, random) => {
    const { hosts, timing } = cluster;
    const active = hostOf(cluster.serving?.name ?? hosts[0]?.name ?? '');
    const others = [...new Set(hosts.map(({ name }) => hostOf(name)))].filter((name) => name !== active);
    const heal = cut(cluster, bothWays(active, others));
    const command = new CredentialCommand(cluster);
    const replace = async (times: number): Promise<void> => {
      const counts = (): boolean => cluster.group !== undefined && countingLog(cluster.group) !== undefined;
      await cluster.until(counts, WAIT_GRACES * timing.graceMs);
      for (let left = times; left > 0 && (await command.run());) left--;
    };
    replace(1 + random.below(MOST_REPLACEMENTS)).catch((error: unknown) => cluster.unhandled(error));
    return () => {
      command.interrupt();
      heal();
    };
  },
} as const satisfies Record<string, Fault>;
