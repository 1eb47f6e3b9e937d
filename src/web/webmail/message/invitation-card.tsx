/** The card that shows the invitation, cancellation or reply in a message, and answers an invitation. */
import { useState } from 'preact/hooks';
import { BusyButton } from '../../parts/focus.tsx';
import { Fault } from '../../parts/layout.tsx';
import { t as events } from '../../parts/texts/calendar.ts';
import { t } from '../../parts/texts/invitation.ts';
import type { OutputOf } from '../../self-service/server.ts';
import { AnswerBadge, Person } from '../calendar/attendees.tsx';
import { browserZone, dayOf } from '../calendar/dates.ts';
import { Fact, withLinks } from '../calendar/details.tsx';
import { formats, seriesText, spanText } from '../calendar/format.ts';
import { calendarUrl } from '../calendar/route.ts';
import { callAction } from '../client/actions.ts';
import { download } from '../client/blobs.ts';
import { isTemporary } from '../client/responses.ts';
import { connection } from '../client/transport.ts';
import { collections } from '../collections/collections.ts';
import { useRequest } from '../ui/dialog-form.tsx';
import { useLoaded } from '../ui/use-loaded.tsx';
import { decodeText } from './file-types.ts';
import type { StoredFile } from './files.ts';
import { withoutDirectionMarks } from './headers.tsx';
import { messageLimits } from './limits.ts';

type Invitation = OutputOf<'invitation'>;

/** `received`: in the user's own mailbox, and neither spam nor written by the user. Only that can be answered. */
export type MessagePlace = 'received' | 'junk' | 'sent' | 'otherMailbox';

const ANSWERS = ['ACCEPTED', 'TENTATIVE', 'DECLINED'] as const;

/** Null if the server cannot read it. */
async function load(accountId: string, file: StoredFile, signal: AbortSignal) {
  const blob = await download(accountId, file.blobId ?? '', { signal });
  const text = decodeText(new Uint8Array(await blob.arrayBuffer()), file.charset);
  const describe = () => callAction('invitation', { text, zone: browserZone() }, { signal });
  try {
    let invitation = await describe();
    for (const pauseMs of messageLimits.invitationPollsMs) {
      if (invitation.state !== 'pending') break;
      invitation = await connection.sleep(pauseMs).then(describe);
    }
    return { text, invitation };
  } catch (error) {
    if (isTemporary(error)) throw error;
    return null;
  }
}

export function InvitationCard({
  accountId,
  file,
  place,
}: {
  accountId: string;
  file: StoredFile;
  place: MessagePlace;
}) {
  const [answers, setAnswers] = useState(0);
  const { value, status } = useLoaded((signal) => load(accountId, file, signal), [file.blobId, answers]);
  const { isBusy, fault, run } = useRequest();
  if (value === null) return <p class="letter-notice weak">{t.unreadable}</p>;
  if (value === undefined) return status ?? null;
  const { text, invitation } = value;
  const { method, uid, recurrenceIdMs, time, unconfirmed } = invitation;
  // The server compares with the user's own calendar, which says nothing about another mailbox.
  const { state, answer, canRespond }: Partial<Invitation> = place === 'otherMailbox' ? {} : invitation;
  const kind = new Map(Object.entries(t.methods)).get(method) ?? t.otherMethod;
  const mayAnswer = canRespond && place === 'received';
  const respond = (chosen: (typeof ANSWERS)[number]): void =>
    run(() =>
      callAction('answer-invitation', { text, uid, recurrenceIdMs, answer: chosen, key: crypto.randomUUID() }).finally(
        () => {
          setAnswers((count) => count + 1);
          void collections.refresh();
        },
      ),
    );
  return (
    <section class="invitation" aria-label={kind} data-state={state}>
      <div>
        <p class="quiet">{kind}</p>
        <h3>{withoutDirectionMarks(invitation.summary) || events.noTitle}</h3>
      </div>
      <Facts invitation={invitation} />
      {state && state !== 'current' && (
        <p class={state === 'cancelled' ? 'letter-notice bad' : 'letter-notice weak'}>{t.states[state]}</p>
      )}
      {mayAnswer && unconfirmed && (
        <p class="letter-notice bad">
          {unconfirmed.what === 'sender' ? t.newSender : t.newOrganiser(withoutDirectionMarks(unconfirmed.organiser))}
        </p>
      )}
      {mayAnswer && <Conflicts conflicts={invitation.conflicts} />}
      {canRespond && place === 'junk' && <p class="quiet">{t.inJunk}</p>}
      <Fault text={fault} />
      <div class="actions">
        {mayAnswer &&
          ANSWERS.map((each) => (
            <BusyButton
              key={each}
              class={each === answer ? 'primary' : ''}
              isBusy={isBusy}
              onClick={() => respond(each)}
            >
              {events.answerVerbs[each]}
            </BusyButton>
          ))}
        {time && <a href={calendarUrl({ view: 'day', date: dayOf(time.startMs) })}>{t.showDay}</a>}
      </div>
      {method === 'REQUEST' && state === 'current' && (mayAnswer || answer) && (
        <p class="quiet" role="status">
          {t.yourAnswer} <AnswerBadge attendee={{ answer: answer ?? '' }} />
        </p>
      )}
      {status}
    </section>
  );
}

function Facts({ invitation }: { invitation: Invitation }) {
  const { time, series, recurrenceIdMs, location, organiser, reply, cancelledFromMs } = invitation;
  const person = ({ name, address }: { name: string; address: string }) => (
    <Person name={withoutDirectionMarks(name)} address={withoutDirectionMarks(address)} />
  );
  return (
    <>
      {cancelledFromMs !== undefined && (
        <p class="letter-notice bad">{t.cancelledFrom(formats.date.format(cancelledFromMs))}</p>
      )}
      <Fact icon="calendar">{time && spanText(time)}</Fact>
      <Fact icon="refresh">{series ? seriesText(series) : recurrenceIdMs !== undefined && t.oneOccurrence}</Fact>
      {invitation.changed.map((span) => (
        <Fact key={span.startMs} icon="edit">
          {t.changed} {spanText(span)}
        </Fact>
      ))}
      <Fact icon="place">{withLinks(location)}</Fact>
      {reply ? (
        <Fact icon="user">
          {person(reply)} <AnswerBadge attendee={reply} />
        </Fact>
      ) : (
        organiser && (
          <Fact icon="user">
            {person(organiser)} <span class="badge">{events.organiser}</span>
          </Fact>
        )
      )}
    </>
  );
}

function Conflicts({ conflicts }: Pick<Invitation, 'conflicts'>) {
  if (conflicts.length === 0) return null;
  return (
    <div class="notice weak">
      <p>{t.conflicts}</p>
      <ul>
        {conflicts.map(({ summary, ...span }, index) => (
          <li key={index}>
            <strong>{summary || events.noTitle}</strong> {spanText({ ...span, isAllDay: false })}
          </li>
        ))}
      </ul>
    </div>
  );
}
