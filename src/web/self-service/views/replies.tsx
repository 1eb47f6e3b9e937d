/** Automatic replies and their schedule. */
import { PageHead } from '../../parts/layout.tsx';
import { t } from '../../parts/texts/settings.ts';
import { localText, moment, msOf, timeZone } from '../format.ts';
import { Answered, CheckField, Form, TextField, useEdited } from '../forms.tsx';
import { ask, type InputOf, type OutputOf } from '../server.ts';
import { useAnswer, useChange } from '../state.ts';
import { OtherScriptNote } from './other-script.tsx';

export function absenceInWords({ isOn, fromMs, untilMs }: InputOf<'set-absence'>): string {
  if (!isOn) return t.off;
  if (untilMs !== null && untilMs <= Date.now()) return t.endedOn(moment(untilMs));
  const state = fromMs !== null && fromMs > Date.now() ? t.scheduledFrom(moment(fromMs)) : t.on;
  return untilMs === null ? state : t.stateUntil(state, moment(untilMs));
}

export function RepliesView() {
  const asked = useAnswer('rules');
  return (
    <>
      <PageHead title={t.replies} about={t.repliesAbout} />
      <Answered asked={asked}>{(response) => <RepliesForm answer={response} reload={asked.reload} />}</Answered>
    </>
  );
}

function storedOf({ rules, version }: OutputOf<'rules'>) {
  const { domains: _domains, fromMs, untilMs, ...words } = rules.absence;
  return { value: { ...words, from: localText(fromMs), until: localText(untilMs) }, version };
}

function RepliesForm({ answer, reload }: { answer: OutputOf<'rules'>; reload: () => Promise<void> }) {
  const [{ limits, other }, stored] = [answer, storedOf(answer)];
  const { values, field, ...edited } = useEdited(stored, stored.value);
  const change = useChange(reload);
  const save = async (): Promise<string> => {
    const { from, until, ...rest } = values;
    const absence = { ...rest, fromMs: msOf(from), untilMs: msOf(until) };
    await edited.save({
      read: async () => storedOf(await ask('rules', {})),
      write: (_own, { version }) => ask('set-absence', { ...absence, version }),
    });
    return t.repliesSaved(absenceInWords(absence));
  };
  const note = { rows: 5, maxLength: limits.noteCharacters };
  return (
    <>
      <OtherScriptNote other={other} />
      <div class="panel">
        <Form change={change} button={t.save} onSubmit={save}>
          <CheckField label={t.sendReplies} {...field('isOn')} />
          <div class="pair">
            <TextField label={t.from} type="datetime-local" {...field('from')} />
            <TextField label={t.until} type="datetime-local" {...field('until')} />
          </div>
          <p class="quiet">{t.timesHelp(timeZone())}</p>
          <TextField label={t.subject} help={t.subjectHelp} maxLength={limits.lineCharacters} {...field('subject')} />
          <TextField label={t.message} required={values.isOn} {...note} {...field('internal')} />
          <CheckField label={t.replyOutside} {...field('answersOthers')} />
          {values.answersOthers && (
            <TextField label={t.outsideMessage} help={t.outsideHelp} {...note} {...field('external')} />
          )}
        </Form>
      </div>
    </>
  );
}
