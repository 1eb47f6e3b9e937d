/** What the reader says about a message's kind: signed, encrypted or a bounce. */
import { Icon } from '../../parts/icon.tsx';
import { protectionTexts, reportTexts } from '../../parts/texts/message.ts';
import { download } from '../client/blobs.ts';
import { isDeliveryStatus, type Outcome, parseDeliveryStatus } from '../content/delivery-report.ts';
import { useLoaded } from '../ui/use-loaded.tsx';
import type { Content } from './content.ts';
import { withoutDirectionMarks } from './headers.tsx';
import { messageLimits } from './limits.ts';

/** A signature gets no shield and no colour, because it is not verified. */
export function ProtectionNotice({ content: { protection } }: { content: Content }) {
  if (protection === undefined) return null;
  return (
    <div class={protection === 'signed' ? 'letter-notice' : 'letter-notice weak'} role="note">
      <Icon name={protection === 'signed' ? 'edit' : 'lock'} />
      <p>{protectionTexts[protection]}</p>
    </div>
  );
}

export async function loadOutcomes({ accountId, attachments }: Content, signal: AbortSignal): Promise<Outcome[]> {
  const part = attachments.find(isDeliveryStatus);
  if (!part?.blobId || part.size > messageLimits.sourceBytes) return [];
  const text = await (await download(accountId, part.blobId, { signal })).text();
  return parseDeliveryStatus(text).slice(0, messageLimits.reportedRecipients);
}

export function DeliveryReport({ content }: { content: Content }) {
  const { value = [], status } = useLoaded((signal) => loadOutcomes(content, signal), [content.blobId]);
  return content.attachments.some(isDeliveryStatus) ? (status ?? <Outcomes outcomes={value} />) : null;
}

const STATES = { failed: 'bad', delayed: 'weak', delivered: '' };

export function Outcomes({ outcomes }: { outcomes: readonly Outcome[] }) {
  return (
    <>
      {outcomes.map(({ recipient, action, cause, diagnostic }, index) => (
        <div key={index} class={`letter-notice ${STATES[action]}`} role="note">
          <Icon name={action === 'delivered' ? 'check' : 'warning'} />
          <p>
            <strong>{reportTexts[action](withoutDirectionMarks(recipient))}</strong> {cause && reportTexts[cause]}
            <br />
            <bdi>{diagnostic.slice(0, messageLimits.diagnosticCharacters)}</bdi>
          </p>
        </div>
      ))}
    </>
  );
}
