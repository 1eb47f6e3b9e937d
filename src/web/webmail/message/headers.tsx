/** A message's header fields as the reader sees them, and the warnings about its sender. */
import { Icon } from '../../parts/icon.tsx';
import { Facts } from '../../parts/layout.tsx';
import { formatDateTime } from '../../parts/texts/catalogue.ts';
import { t } from '../../parts/texts/message.ts';
import type { EmailAddress } from '../client/types.ts';
import type { Content } from './content.ts';
import { differingSender, dmarcWarning } from './sender-checks.ts';

/** A direction mark in a name could reverse the address beside it. */
export function withoutDirectionMarks(text: string): string {
  return text.replace(/\p{Bidi_Control}/gu, '');
}

export function namesOf(addresses: readonly EmailAddress[] | null): string {
  return withoutDirectionMarks((addresses ?? []).map(({ name, email }) => name || email).join(', '));
}

function inFull(addresses: readonly EmailAddress[] | null): string {
  return withoutDirectionMarks(
    (addresses ?? []).map(({ name, email }) => (name ? `${name} <${email}>` : email)).join(', '),
  );
}

export function HeaderFields({ content }: { content: Content }) {
  const fields = Object.entries({
    [t.from]: inFull(content.from),
    [t.sender]: inFull(content.sender),
    [t.replyTo]: inFull(content.replyTo),
    [t.to]: inFull(content.to),
    [t.cc]: inFull(content.cc),
    [t.bcc]: inFull(content.bcc),
    [t.subject]: content.subject,
    [t.date]: formatDateTime(content.sentAt ?? ''),
  });
  return <Facts facts={Object.fromEntries(fields.filter(([, value]) => value))} />;
}

export function SenderWarnings({ content }: { content: Content }) {
  const sender = differingSender(content);
  const dmarc = dmarcWarning(content.headers ?? []);
  return (
    <>
      {dmarc && (
        <div class={dmarc === 'failed' ? 'letter-notice bad' : 'letter-notice weak'} role="note">
          <Icon name="warning" />
          <p>
            <strong>{t.mayBeForged}</strong> {dmarc === 'failed' ? t.dmarcFailed : t.dmarcIncomplete}
          </p>
        </div>
      )}
      {sender && (
        <div class="letter-notice" role="note">
          <Icon name="user" />
          <p>{t.sentBy(inFull([sender]), namesOf(content.from) || t.unknownSender)}</p>
        </div>
      )}
    </>
  );
}
