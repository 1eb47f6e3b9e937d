/** Asks for a folder. It is the alternative to dragging, for keyboards and touch screens. */
import { useState } from 'preact/hooks';
import { Icon, type IconName } from '../../parts/icon.tsx';
import { t } from '../../parts/texts/mail.ts';
import type { Mailbox } from '../client/types.ts';
import { moveFocus } from './controls.tsx';
import { openDialog } from './dialogs.tsx';

interface Choice {
  readonly path: string;
  readonly mailbox?: Mailbox;
}

const icons = new Map<unknown, IconName>([
  ['inbox', 'tray'],
  ['drafts', 'file'],
  ['sent', 'send'],
  ['archive', 'archive'],
  ['junk', 'block'],
  ['trash', 'trash'],
]);

export function folderIcon(mailbox: Mailbox | undefined): IconName {
  return icons.get(mailbox?.role) ?? 'folder';
}

export function pickFolder(title: string, choices: readonly Choice[]): Promise<Choice | undefined> {
  return openDialog<Choice>(title, (close) => <Picker choices={choices} onPick={close} />);
}

function Picker({ choices, onPick }: { choices: readonly Choice[]; onPick: (choice: Choice) => void }) {
  const [text, setText] = useState('');
  const matches = choices.filter(({ path }) => path.toLowerCase().includes(text.trim().toLowerCase()));
  const submit = (event: Event): void => {
    event.preventDefault();
    if (matches[0]) onPick(matches[0]);
  };
  return (
    <form class="folder-picker" onSubmit={submit} onKeyDown={moveFocus}>
      <input
        aria-label={t.findFolder}
        placeholder={t.findFolder}
        value={text}
        onInput={(event) => setText(event.currentTarget.value)}
      />
      <div class="folder-choices">
        {matches.map((choice) => (
          <button key={choice} type="button" onClick={() => onPick(choice)}>
            <Icon name={folderIcon(choice.mailbox)} /> {choice.path}
          </button>
        ))}
        {matches.length === 0 && <p class="empty">{t.noFolders}</p>}
      </div>
    </form>
  );
}
