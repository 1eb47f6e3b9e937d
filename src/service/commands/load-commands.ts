/**
 * Loads the commands when the first one runs: most services never get one. Loading blocks the thread that renews the
 * leases, so it proceeds by subject, and timers and sockets get a turn after each.
 */
import { yieldTurn } from '../../platform/process/machine.ts';

const STEPS: readonly (() => Promise<unknown>)[] = [
  () => import('../../admin/command.ts'),
  () => import('../../admin/domains/commands.ts'),
  () => import('../../admin/mailflow/commands.ts'),
  () => import('../../admin/security/commands.ts'),
  () => import('../../admin/cluster/commands.ts'),
  () => import('../../admin/storage/commands.ts'),
  () => import('../../admin/recipients/commands.ts'),
];

let loading: ReturnType<typeof load> | undefined;

export function loadCommands(): ReturnType<typeof load> {
  loading ??= load().catch((error: unknown) => {
    loading = undefined;
    throw error;
  });
  return loading;
}

async function load() {
  for (const step of STEPS) await step().then(yieldTurn);
  const { execute } = await import('../../admin/registry.ts');
  return { execute, ...(await import('../audit/audited-command.ts')) };
}
