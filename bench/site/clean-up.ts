/** Network namespaces outlive a process, so they are removed even if the benchmark is interrupted. */
import type { Owner } from '../../tests/machines/machines.ts';

const SIGNALS = ['SIGINT', 'SIGTERM'];

/** Runs what `work` has registered when it ends, last first. */
export async function withCleanUp<T>(work: (owner: Owner) => Promise<T>): Promise<T> {
  const steps: (() => void)[] = [];
  const cleanUp = (): void => {
    for (const step of steps.splice(0).reverse()) step();
  };
  const interrupt = (): never => process.exit(1);
  process.once('exit', cleanUp);
  for (const signal of SIGNALS) process.on(signal, interrupt);
  try {
    return await work({ after: (step) => steps.push(step) });
  } finally {
    for (const signal of SIGNALS) process.off(signal, interrupt);
    cleanUp();
  }
}
