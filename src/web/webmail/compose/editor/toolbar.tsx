/** The editor's formatting buttons, and the dialog for links. */
import { useLayoutEffect, useState } from 'preact/hooks';
import { Icon } from '../../../parts/icon.tsx';
import { t } from '../../../parts/texts/compose.ts';
import { openDialog } from '../../ui/dialogs.tsx';
import { isValidAddress } from '../draft/addresses.ts';
import { PICTURE_TYPES } from '../draft/embedded-pictures.ts';
import type { Editor } from './create-editor.ts';
import { StyleMenus } from './style-menus.tsx';

/** The name of the icon and the text, the tag, and Squire's methods that add and remove it. */
const FORMATS = [
  ['bold', 'B', 'bold', 'removeBold'],
  ['italic', 'I', 'italic', 'removeItalic'],
  ['underline', 'U', 'underline', 'removeUnderline'],
  ['bullets', 'UL', 'makeUnorderedList', 'removeList'],
  ['numbers', 'OL', 'makeOrderedList', 'removeList'],
  ['quote', 'BLOCKQUOTE', 'increaseQuoteLevel', 'decreaseQuoteLevel'],
] as const;

type OnFiles = (files: readonly File[]) => void;

export function Toolbar({ editor, onPictures }: { editor: Editor; onPictures: OnFiles }) {
  const [, render] = useState({});
  useLayoutEffect(() => {
    for (const type of ['pathChange', 'select']) editor.addEventListener(type, () => render({}));
  }, [editor]);
  type Name = (typeof FORMATS)[number][0] | 'link' | 'picture' | 'clearFormat';
  const button = (name: Name, onClick: () => void, isPressed?: boolean) => (
    <button
      key={name}
      type="button"
      class="icon-button"
      title={t[name]}
      aria-label={t[name]}
      aria-pressed={isPressed}
      tabIndex={name === 'bold' ? 0 : -1}
      // The text keeps the focus, and a phone keeps its keyboard.
      onMouseDown={(event) => event.preventDefault()}
      onClick={onClick}
    >
      <Icon name={name} />
    </button>
  );
  const toggles = FORMATS.map(([name, tag, add, remove]) =>
    button(name, () => editor[editor.hasFormat(tag) ? remove : add](), editor.hasFormat(tag)),
  );
  return (
    <div class="format-bar" role="toolbar" aria-label={t.formatting} onKeyDown={moveSideways}>
      {toggles.slice(0, 3)}
      <StyleMenus editor={editor} />
      {toggles.slice(3)}
      {button('link', () => void editLink(editor))}
      {button('picture', () => chooseFiles(onPictures, PICTURE_TYPES.join()))}
      {button('clearFormat', () => editor.removeAllFormatting())}
    </div>
  );
}

function moveSideways({ key, target, currentTarget }: KeyboardEvent): void {
  const buttons = [...(currentTarget as Element).querySelectorAll<HTMLElement>(':scope > button')];
  const [index, step] = [buttons.indexOf(target as HTMLElement), { ArrowLeft: -1, ArrowRight: 1 }[key]];
  if (index >= 0 && step) buttons[index + step]?.focus();
}

export function chooseFiles(onFiles: OnFiles, accept = ''): void {
  const input = Object.assign(document.createElement('input'), { type: 'file', multiple: true, accept });
  input.addEventListener('change', () => onFiles([...input.files!]));
  input.click();
}

export async function editLink(editor: Editor): Promise<void> {
  const range: Range = editor.getSelection().cloneRange();
  const link = range.startContainer.parentElement?.closest('a');
  if (link) range.selectNode(link);
  const typed = await openDialog<string>(t.link, (close) => (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        close(event.currentTarget.querySelector('input')!.value.trim());
      }}
    >
      <label class="field">
        {t.linkAddress}
        <input inputMode="url" autoCapitalize="none" defaultValue={link?.href ?? ''} />
      </label>
      <div class="actions">
        {link && (
          <button type="button" onClick={() => close('')}>
            {t.removeLink}
          </button>
        )}
        <button type="submit">{t.apply}</button>
      </div>
    </form>
  ));
  if (typed === undefined) return;
  // The editor is inert until the dialog has been removed.
  await new Promise(requestAnimationFrame);
  editor.focus().setSelection(range);
  const scheme = isValidAddress({ name: null, email: typed }) && !typed.includes('/') ? 'mailto:' : 'https://';
  if (typed === '') editor.removeLink();
  else editor.makeLink(/^(https?|mailto|tel):/i.test(typed) ? typed : scheme + typed);
  // Squire leaves the link selected, so the next key would replace it.
  const end = editor.getSelection();
  end.collapse(false);
  editor.setSelection(end);
}
