/** The dialog that lists the keyboard shortcuts. */
import { useState } from 'preact/hooks';
import { t as common } from '../parts/texts/common.ts';
import { t as list } from '../parts/texts/list.ts';
import { actionLabels, t } from '../parts/texts/mail.ts';
import { CheckField } from '../self-service/forms.tsx';
import { openDialog } from './ui/dialogs.tsx';
import { enableShortcuts, hasShortcuts } from './ui/shortcuts.ts';

const mailShortcuts = {
  c: t.compose,
  'r a f': t.respond,
  '/': t.search,
  g: t.goToFolder,
  'j k': t.nextPrevious,
  o: t.open,
  'u Esc': t.back,
  x: t.select,
  '*': t.selectAll,
  e: actionLabels.archive,
  '#': actionLabels.delete,
  v: actionLabels.move,
  l: list.labels,
  '!': actionLabels.junk,
  s: actionLabels.flag,
  m: t.toggleRead,
  z: common.undo,
};

export function showShortcuts(): void {
  listShortcuts(mailShortcuts);
}

/** Labels by their keys, which spaces separate. */
export function listShortcuts(shortcuts: Readonly<Record<string, string>>): void {
  void openDialog(t.shortcuts, () => <ShortcutHelp shortcuts={shortcuts} />);
}

function ShortcutHelp({ shortcuts }: { shortcuts: Readonly<Record<string, string>> }) {
  const [isOn, setIsOn] = useState(hasShortcuts);
  const change = (value: boolean): void => {
    enableShortcuts(value);
    setIsOn(value);
  };
  return (
    <>
      <CheckField label={t.useShortcuts} value={isOn} onChange={change} />
      <dl class="shortcuts">
        {Object.entries(shortcuts).map(([keys, label]) => (
          <div key={keys}>
            <dt>{label}</dt>
            <dd>
              {keys.split(' ').map((key) => (
                <kbd key={key}>{key}</kbd>
              ))}
            </dd>
          </div>
        ))}
      </dl>
    </>
  );
}
