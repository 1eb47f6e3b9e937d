/** Says above a message in Junk why it is there. The reason comes from the server, and not from the header. */
import type { JunkReason } from '../../../mail/transit/junk-reason.ts';
import { t } from '../../parts/texts/junk.ts';
import { JunkExplanation } from '../../self-service/junk-reason.tsx';
import { call } from '../client/jmap.ts';
import { JmapError } from '../client/responses.ts';
import type { GetResponse } from '../client/types.ts';
import { useLoaded } from '../ui/use-loaded.tsx';

type Explained = { readonly holdfastJunkReason: JunkReason | null };

/** Undefined if the email is gone, or a copy of the last release is active. */
async function loadReason(accountId: string, emailId: string, signal: AbortSignal) {
  const request = { accountId, ids: [emailId], properties: ['holdfastJunkReason'] };
  try {
    return (await call<GetResponse<Explained>>('Email/get', request, { signal })).list[0]?.holdfastJunkReason;
  } catch (error) {
    if (error instanceof JmapError && error.type === 'invalidArguments') return undefined;
    throw error;
  }
}

export function JunkNotice({ accountId, emailId }: { accountId: string; emailId: string }) {
  const { value: reason, status } = useLoaded((signal) => loadReason(accountId, emailId, signal), [emailId]);
  if (reason === undefined) return status ?? null;
  return (
    <div class={reason?.causes.includes('virus') ? 'letter-notice junk bad' : 'letter-notice junk'} role="note">
      <strong>{t.whyJunk}</strong>
      {reason === null ? <p>{t.noReason}</p> : <JunkExplanation reason={reason} />}
    </div>
  );
}
