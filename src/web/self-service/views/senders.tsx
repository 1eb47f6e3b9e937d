/** The user's block list and allow list, and the senders whose remote pictures load at once. */
import { PageHead, Panel } from '../../parts/layout.tsx';
import { senderListTexts, t } from '../../parts/texts/settings.ts';
import { Answered, Form, Outcome, RemoveButton, TextField, useFields } from '../forms.tsx';
import { ask, type OutputOf } from '../server.ts';
import { type Asked, useAnswer, useChange } from '../state.ts';

export function SendersView() {
  const asked = useAnswer('senders');
  return (
    <>
      <PageHead title={t.senders} about={t.sendersAbout} />
      <SenderList asked={asked} list="blocked" />
      <SenderList asked={asked} list="allowed" />
      <PictureSenders />
    </>
  );
}

type Lists = OutputOf<'senders'>;

function SenderList({ asked, list }: { asked: Asked<Lists>; list: keyof Lists }) {
  const texts = senderListTexts[list];
  const { values, field, reset } = useFields({ text: '' });
  const change = useChange(asked.reload);
  const add = async (): Promise<string> => {
    const { count } = await ask('add-senders', { list, text: values.text });
    reset();
    return texts.added(count);
  };
  const remove = async (entry: string): Promise<string> => {
    await ask('remove-sender', { list, entry });
    return texts.removed(entry);
  };
  return (
    <Panel title={texts.title}>
      <Answered asked={asked}>
        {(lists) => <Entries entries={lists[list]} onRemove={(entry) => change.run(() => remove(entry))} />}
      </Answered>
      <Form change={change} button={texts.verb} onSubmit={add}>
        <TextField label={texts.field} help={t.sendersHelp} rows={2} isLiteral required {...field('text')} />
      </Form>
    </Panel>
  );
}

/** Only a message offers to add its sender. */
function PictureSenders() {
  const asked = useAnswer('picture-senders');
  const change = useChange(asked.reload);
  const remove = async (address: string): Promise<string> => {
    await ask('set-picture-sender', { sender: address, isOn: false });
    return t.picturesBlocked(address);
  };
  return (
    <Panel title={t.pictureSenders}>
      <Answered asked={asked}>
        {(entries) => <Entries entries={entries} onRemove={(entry) => change.run(() => remove(entry))} />}
      </Answered>
      <Outcome change={change} />
    </Panel>
  );
}

function Entries({ entries, onRemove }: { entries: readonly string[]; onRemove: (entry: string) => void }) {
  if (entries.length === 0) return <p class="empty">{t.emptyList}</p>;
  return (
    <ul class="items">
      {entries.map((entry) => (
        <li key={entry}>
          <div>{entry}</div>
          <div class="actions">
            <RemoveButton verb={t.remove} what={entry} onRemove={() => onRemove(entry)} />
          </div>
        </li>
      ))}
    </ul>
  );
}
