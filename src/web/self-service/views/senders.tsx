/** The user's block list and allow list. */
import { PageHead, Panel } from '../../parts/layout.tsx';
import { Answered, Form, RemoveButton, TextField, useFields } from '../forms.tsx';
import { ask, type OutputOf } from '../server.ts';
import { type Asked, useAnswer, useChange } from '../state.ts';

export function SendersView() {
  const asked = useAnswer('senders');
  return (
    <>
      <PageHead
        title="Blocked and allowed senders"
        about="Mail from blocked senders goes to Junk. Mail from allowed senders stays out of Junk, if the sender can be verified."
      />
      <SenderList asked={asked} list="blocked" verb="Block" />
      <SenderList asked={asked} list="allowed" verb="Allow" />
    </>
  );
}

type Lists = OutputOf<'senders'>;

function SenderList({ asked, list, verb }: { asked: Asked<Lists>; list: keyof Lists; verb: string }) {
  const { values, field, reset } = useFields({ text: '' });
  const change = useChange(asked.reload);
  const add = async (): Promise<string> => {
    const { count } = await ask('add-senders', { list, text: values.text });
    reset();
    return `${count} ${count === 1 ? 'sender is' : 'senders are'} now ${list}.`;
  };
  const remove = async (entry: string): Promise<string> => {
    await ask('remove-sender', { list, entry });
    return `${entry} is no longer ${list}.`;
  };
  return (
    <Panel title={`${verb}ed senders`}>
      <Answered asked={asked}>
        {(lists) =>
          lists[list].length === 0 ? (
            <p class="empty">The list is empty.</p>
          ) : (
            <ul class="items">
              {lists[list].map((entry) => (
                <li key={entry}>
                  <div>{entry}</div>
                  <div class="actions">
                    <RemoveButton verb="Remove" what={entry} onRemove={() => change.run(() => remove(entry))} />
                  </div>
                </li>
              ))}
            </ul>
          )
        }
      </Answered>
      <Form change={change} button={verb} onSubmit={add}>
        <TextField
          label={`Senders to ${verb.toLowerCase()}`}
          help="One address or domain in each line."
          rows={2}
          isLiteral
          required
          {...field('text')}
        />
      </Form>
    </Panel>
  );
}
