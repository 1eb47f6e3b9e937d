/**
 * Gives a new storage group the send connectors and DKIM keys of the others, without which its users could send no
 * outgoing mail. The settings contain secrets, so a node does this: its copies hold them anyway.
 */
import type { transferMethods } from '../../admin/transfer-methods.ts';
import { retry } from '../../base/async/retry.ts';
import { isProblem } from '../../base/problem.ts';
import { call, type RequestOf } from '../../base/wire/method.ts';
import { settingsMethods } from '../../copy-api/settings-methods.ts';
import { ActiveCopy, type ActiveCopyParts } from '../../transfer/merge/merge-threads.ts';

type SendingSettingsRequest = RequestOf<typeof transferMethods.copySendingSettings>;

/** A new storage group needs a moment to become active. */
const RETRY_LIMIT_MS = 30_000;
const PAUSE_MS = 250;

/** Copies only the missing settings, so the request can be repeated. Problem('NotActive' | …) */
export async function copySendingSettings(parts: ActiveCopyParts, { from, to }: SendingSettingsRequest): Promise<void> {
  const [source, target] = [new ActiveCopy(parts, from), new ActiveCopy(parts, to)];
  const deadlineMs = parts.clock.monotonicMs() + RETRY_LIMIT_MS;
  try {
    const settings = await settingsOf(source);
    if (settings.length === 0) return;
    const addMissing = async (): Promise<void> => {
      const known = new Set((await settingsOf(target)).map(({ name }) => name));
      const missing = settings.filter(({ name }) => !known.has(name));
      if (missing.length > 0) await call(target, settingsMethods.adoptSendingSettings, { settings: missing });
    };
    await retry(parts.clock, addMissing, (error) => {
      if (!isProblem(error) || parts.clock.monotonicMs() > deadlineMs) return undefined;
      target.close();
      return PAUSE_MS;
    });
  } finally {
    source.close();
    target.close();
  }
}

async function settingsOf(copy: ActiveCopy) {
  return (await call(copy, settingsMethods.sendingSettings, undefined)).settings;
}
