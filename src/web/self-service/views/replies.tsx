/** Automatic replies and their schedule. */
import { PageHead } from '../../parts/layout.tsx';
import { localText, moment, msOf, timeZone } from '../format.ts';
import { Answered, CheckField, Form, TextField, useFields } from '../forms.tsx';
import { ask, type InputOf, type OutputOf } from '../server.ts';
import { useAnswer, useChange } from '../state.ts';
import { OtherScriptNote } from './other-script.tsx';

export function absenceInWords({ isOn, fromMs, untilMs }: InputOf<'set-absence'>): string {
  if (!isOn) return 'Off';
  if (untilMs !== null && untilMs <= Date.now()) return `Ended on ${moment(untilMs)}`;
  const until = untilMs === null ? '' : ` until ${moment(untilMs)}`;
  return fromMs !== null && fromMs > Date.now() ? `Scheduled from ${moment(fromMs)}${until}` : `On${until}`;
}

export function RepliesView() {
  const asked = useAnswer('rules');
  return (
    <>
      <PageHead
        title="Automatic replies"
        about="Tell people that you are away. Each sender gets one reply a week; mailing lists and spam get none."
      />
      <Answered asked={asked}>{(response) => <RepliesForm answer={response} />}</Answered>
    </>
  );
}

function RepliesForm({ answer: { rules, limits, other } }: { answer: OutputOf<'rules'> }) {
  const { domains: _domains, fromMs, untilMs, ...words } = rules.absence;
  const { values, field } = useFields({ ...words, from: localText(fromMs), until: localText(untilMs) });
  const change = useChange();
  const save = async (): Promise<string> => {
    const { from, until, ...rest } = values;
    const absence = { ...rest, fromMs: msOf(from), untilMs: msOf(until) };
    await ask('set-absence', absence);
    return `Saved. Automatic replies: ${absenceInWords(absence)}.`;
  };
  const note = { rows: 5, maxLength: limits.noteCharacters };
  return (
    <>
      <OtherScriptNote other={other} />
      <div class="panel">
        <Form change={change} button="Save" onSubmit={save}>
          <CheckField label="Send automatic replies" {...field('isOn')} />
          <div class="pair">
            <TextField label="From" type="datetime-local" {...field('from')} />
            <TextField label="Until" type="datetime-local" {...field('until')} />
          </div>
          <p class="quiet">Both are optional. Times are in the time zone of this device, {timeZone()}.</p>
          <TextField
            label="Subject"
            help="Leave it empty to reply under the subject of the message."
            maxLength={limits.lineCharacters}
            {...field('subject')}
          />
          <TextField label="Message" required={values.isOn} {...note} {...field('internal')} />
          <CheckField label="Also reply to people outside my organisation" {...field('answersOthers')} />
          {values.answersOthers && (
            <TextField
              label="Message for people outside"
              help="Leave it empty to send them the message above."
              {...note}
              {...field('external')}
            />
          )}
        </Form>
      </div>
    </>
  );
}
