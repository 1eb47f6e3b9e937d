/** The user's block list and allow list. */
import { PageHead, Panel } from '../../parts/layout.tsx';
import { senderListTexts, t } from '../../parts/texts/settings.ts';
import { Answered, Form, RemoveButton, TextField, useFields } from '../forms.tsx';
import { ask, type OutputOf } from '../server.ts';
import { type Asked, useAnswer, useChange } from '../state.ts';

export function SendersView() {
  const asked = useAnswer('senders');
  return (
    <>
      <PageHead title={t.senders} about={t.sendersAbout} />
      <SenderList asked={asked} list="blocked" />
      <SenderList asked={asked} list="allowed" />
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
        {(lists) =>
          lists[list].length === 0 ? (
            <p class="empty">{t.emptyList}</p>
          ) : (
            <ul class="items">
              {lists[list].map((entry) => (
                <li key={entry}>
                  <div>{entry}</div>
                  <div class="actions">
                    <RemoveButton verb={t.remove} what={entry} onRemove={() => change.run(() => remove(entry))} />
                  </div>
                </li>
              ))}
            </ul>
          )
        }
      </Answered>
      <Form change={change} button={texts.verb} onSubmit={add}>
        <TextField label={texts.field} help={t.sendersHelp} rows={2} isLiteral required {...field('text')} />
      </Form>
    </Panel>
  );
}
