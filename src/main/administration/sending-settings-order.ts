/**
 * Gives a new storage group the send connectors and DKIM keys that the others have, or its people could write to nobody
 * outside. They have secrets in them, so a node carries this out: it has them in its copies anyway.
 */
import { sleep } from '../../base/clock.ts';
import { isProblem } from '../../base/problem.ts';
import { copyMethods, decodeBody, encodeBody } from '../../directory/copy-protocol.ts';
import { sendingSettingsSchema } from '../../directory/outgoing-protocol.ts';
import { ActiveCopy, type ActiveCopyParts } from './merge-threads.ts';

export interface SendingSettingsOrder {
  /** Storage groups. */
  readonly from: string;
  readonly to: string;
}

/** A storage group that was just made serves after a moment. */
const PATIENCE_MS = 30_000;
const PAUSE_MS = 250;

/** Only what it lacks, so that the order may be given again. Problem('NotActive' | …) */
export async function copySendingSettings(parts: ActiveCopyParts, { from, to }: SendingSettingsOrder): Promise<object> {
  const [source, target] = [new ActiveCopy(parts, from), new ActiveCopy(parts, to)];
  const deadlineMs = parts.clock.monotonicMs() + PATIENCE_MS;
  try {
    const settings = await settingsOf(source);
    if (settings.length === 0) return {};
    for (;;) {
      try {
        const known = new Set((await settingsOf(target)).map(({ name }) => name));
        const missing = settings.filter(({ name }) => !known.has(name));
        if (missing.length > 0) await target.ask(copyMethods.adoptSendingSettings, encodeBody({ settings: missing }));
        return {};
      } catch (error) {
        if (!isProblem(error) || parts.clock.monotonicMs() > deadlineMs) throw error;
        target.close();
        await sleep(parts.clock, PAUSE_MS);
      }
    }
  } finally {
    source.close();
    target.close();
  }
}

async function settingsOf(copy: ActiveCopy) {
  return decodeBody(sendingSettingsSchema, await copy.ask(copyMethods.sendingSettings, encodeBody({}))).settings;
}
