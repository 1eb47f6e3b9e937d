/** The marks of urgent, answered and forwarded mail, for the list and the reader. */
import { Icon } from '../../parts/icon.tsx';
import { t } from '../../parts/texts/message.ts';
import { isUrgent } from '../client/importance.ts';
import type { EmailSummary } from '../client/types.ts';

/** Of several messages only the newest counts as answered, because a conversation may need another answer. */
export function Marks({ emails }: { emails: readonly EmailSummary[] }) {
  const keywords = emails.findLast((email) => !email.keywords['$draft'])?.keywords ?? {};
  const marks = [
    ['urgent', t.isUrgent, emails.some(isUrgent)],
    ['reply', t.isAnswered, keywords['$answered']],
    ['forward', t.isForwarded, keywords['$forwarded']],
  ] as const;
  return (
    <>
      {marks.map(
        ([icon, label, isSet]) =>
          isSet && (
            <span key={icon} class={`mail-mark mail-${icon}`} role="img" aria-label={label} title={label}>
              <Icon name={icon} />
            </span>
          ),
      )}
    </>
  );
}
