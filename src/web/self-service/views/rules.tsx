/** The list of simple rules. Every change is saved at once, so the list always shows what runs. */
import { useState } from 'preact/hooks';
import { BusyButton } from '../../parts/focus.tsx';
import { Icon } from '../../parts/icon.tsx';
import { PageHead } from '../../parts/layout.tsx';
import { Conflict, saveOver } from '../../parts/saving.ts';
import { t } from '../../parts/texts/rules.ts';
import { Answered, Outcome, RemoveButton } from '../forms.tsx';
import { ask, type Mailbox, type OutputOf } from '../server.ts';
import { type Change, useAnswer, useChange } from '../state.ts';
import { OtherScript } from './other-script.tsx';
import { RuleForm, ruleInWords } from './rule-form.tsx';
import type { Rule } from './rule-list.ts';

export function RulesView({ mailbox }: { mailbox: Mailbox }) {
  const asked = useAnswer('rules');
  const change = useChange(asked.reload);
  // The index of the rule that is being edited. A new rule has the index after the last.
  const [edited, setEdited] = useState<number>();
  const edit = (index?: number): void => {
    change.clear();
    setEdited(index);
  };
  const { answer } = asked;
  if (answer !== undefined && edited !== undefined) {
    const form = { answer, mailbox, change, index: edited };
    return <RuleForm {...form} onClose={() => setEdited(undefined)} onCancel={() => edit()} />;
  }
  const count = answer?.rules.rules.length ?? 0;
  return (
    <>
      <PageHead title={t.rules} about={t.about}>
        {answer !== undefined && count < answer.limits.rules && (
          <BusyButton class="primary" isBusy={change.isBusy} onClick={() => edit(count)}>
            <Icon name="plus" /> {t.newRule}
          </BusyButton>
        )}
      </PageHead>
      <Outcome change={change} />
      <Answered asked={asked}>{(known) => <RuleList answer={known} change={change} onEdit={edit} />}</Answered>
    </>
  );
}

function storedOf({ rules: { rules }, version }: OutputOf<'rules'>) {
  return { value: rules, version };
}

/** Deletes or reorders. After a conflict there is no input to keep, and the view shows the new list. */
async function saveList(answer: OutputOf<'rules'>, next: readonly Rule[]): Promise<void> {
  const read = async () => storedOf(await ask('rules', {}));
  const write = (rules: readonly Rule[], { version }: Pick<typeof answer, 'version'>) =>
    ask('set-rules', { rules, version });
  await saveOver(storedOf(answer), next, { read, write }, () => {
    throw new Conflict(t.listChanged);
  });
}

function RuleList(props: { answer: OutputOf<'rules'>; change: Change; onEdit: (index: number) => void }) {
  const { answer, change, onEdit } = props;
  const { rules } = answer.rules;
  const save = (next: readonly Rule[], done: string): void =>
    change.run(async () => {
      await saveList(answer, next);
      return done;
    });
  const raised = (rule: Rule, index: number) => rules.toSpliced(index, 1).toSpliced(index - 1, 0, rule);
  const button = (label: string, { name }: Rule, onClick: () => void) => (
    <BusyButton class="small" aria-label={`${label} ${name}`} isBusy={change.isBusy} onClick={onClick}>
      {label}
    </BusyButton>
  );
  return (
    <>
      <div class="panel">
        {rules.length === 0 && <p class="empty">{t.noRules}</p>}
        <ol class="items">
          {rules.map((rule, index) => (
            <li key={`${index} ${rule.name}`}>
              <div>
                <strong>{rule.name}</strong> {!rule.isOn && <span class="badge weak">{t.off}</span>}
                <p class="quiet">{ruleInWords(rule, answer)}</p>
              </div>
              <div class="actions">
                {index > 0 && button(t.moveUp, rule, () => save(raised(rule, index), t.reordered))}
                {button(t.edit, rule, () => onEdit(index))}
                <RemoveButton
                  verb={t.delete}
                  what={rule.name}
                  onRemove={() => save(rules.toSpliced(index, 1), t.deleted)}
                />
              </div>
            </li>
          ))}
        </ol>
      </div>
      <OtherScript other={answer.other} />
    </>
  );
}
