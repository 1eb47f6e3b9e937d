/** The user's own spam in the quarantine: she reads it as plain text, and releases it for herself. */
import { useRef, useState } from 'preact/hooks';
import { BusyButton } from '../../parts/focus.tsx';
import { Icon } from '../../parts/icon.tsx';
import { PageHead } from '../../parts/layout.tsx';
import { t as common } from '../../parts/texts/common.ts';
import { t } from '../../parts/texts/junk.ts';
import { t as settings } from '../../parts/texts/settings.ts';
import { moment } from '../format.ts';
import { Answered, Outcome } from '../forms.tsx';
import { JunkExplanation } from '../junk-reason.tsx';
import { ask, type OutputOf } from '../server.ts';
import { type Change, useAnswer, useChange } from '../state.ts';

type Listing = OutputOf<'quarantine'>;
type Held = Listing['messages'][number];

const SEARCH_CHARACTERS = 200;

export function QuarantineView() {
  const [query, setQuery] = useState({ search: '', count: 0 });
  const field = useRef<HTMLInputElement>(null);
  const submit = (event: Event): void => {
    event.preventDefault();
    setQuery({ search: field.current?.value.trim() ?? '', count: query.count + 1 });
  };
  return (
    <>
      <PageHead title={t.quarantine} about={t.about} />
      <div class="panel">
        <form class="tools" onSubmit={submit}>
          <div class="search">
            <Icon name="search" />
            <input
              type="search"
              ref={field}
              aria-label={t.searchHint}
              placeholder={t.searchHint}
              maxLength={SEARCH_CHARACTERS}
            />
          </div>
          <button type="submit">{settings.search}</button>
        </form>
        <Results key={query.count} search={query.search} />
      </div>
      <p class="quiet">{t.notListed}</p>
    </>
  );
}

function emptyText({ isInUse }: Listing, search: string): string {
  if (search !== '') return t.noMatch;
  return isInUse ? t.nothingHeld : t.notInUse;
}

function Results({ search }: { search: string }) {
  const asked = useAnswer('quarantine', { search });
  const change = useChange(asked.reload);
  const list = (listing: Listing) => (
    <>
      {!listing.isComplete && (
        <p class="notice weak" role="status">
          {t.incomplete}{' '}
          <button type="button" class="small" onClick={() => void asked.reload()}>
            {common.retry}
          </button>
        </p>
      )}
      {listing.isCut && <p class="notice weak">{t.onlyNewest(listing.messages.length)}</p>}
      {listing.isComplete && listing.messages.length === 0 && <p class="empty">{emptyText(listing, search)}</p>}
      <ul class="items held">
        {listing.messages.map((held) => (
          <HeldItem key={held.id} held={held} change={change} />
        ))}
      </ul>
    </>
  );
  return (
    <>
      <div class="held-outcome">
        <Outcome change={change} />
      </div>
      <Answered asked={asked}>{list}</Answered>
    </>
  );
}

function HeldItem({ held, change }: { held: Held; change: Change }) {
  const [isOpen, setIsOpen] = useState(false);
  const subject = held.subject.trim() || settings.noSubject;
  const release = async (): Promise<string> => {
    await ask('release-quarantined', { id: held.id });
    return t.released(subject);
  };
  return (
    <li>
      <div>
        <strong>
          <bdi>{subject}</bdi>
        </strong>
        <p class="quiet">
          <bdi>{held.from}</bdi> · {moment(held.acceptedMs)}
        </p>
      </div>
      <BusyButton
        class="small"
        aria-label={`${t.release} ${subject}`}
        isBusy={change.isBusy}
        onClick={() => change.run(release)}
      >
        {t.release}
      </BusyButton>
      <details onToggle={(event) => setIsOpen(event.currentTarget.open)}>
        <summary>{t.details}</summary>
        {isOpen && <Details held={held} />}
      </details>
    </li>
  );
}

function Details({ held: { id, reason, expiresMs } }: { held: Held }) {
  const asked = useAnswer('preview-quarantined', { id });
  return (
    <>
      <JunkExplanation reason={reason} />
      <p>{t.keptUntil(moment(expiresMs))}</p>
      <Answered asked={asked}>
        {({ attachments, lines }) => (
          <>
            {attachments.length > 0 && <p>{`${t.attachments} ${attachments.join(', ')}`}</p>}
            <pre>{lines.join('\n')}</pre>
          </>
        )}
      </Answered>
    </>
  );
}
