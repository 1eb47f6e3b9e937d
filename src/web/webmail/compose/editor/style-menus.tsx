/** The toolbar's menus for font, size and colours. */
import type { ComponentChildren } from 'preact';
import { useId, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { Icon } from '../../../parts/icon.tsx';
import { colourNames, t } from '../../../parts/texts/compose.ts';
import { moveFocus, placeMenu } from '../../ui/controls.tsx';
import type { Editor } from './create-editor.ts';

/** Each has a substitute on the systems that lack it. */
const FONTS = {
  Arial: 'Arial, Helvetica',
  Calibri: 'Calibri, Carlito',
  'Courier New': '"Courier New", Courier, monospace',
  Georgia: 'Georgia, serif',
  'Times New Roman': '"Times New Roman", Times, serif',
  Verdana: 'Verdana',
};
const SIZES_PT = [8, 10, 11, 12, 14, 18, 24];
/** All have a contrast of at least 4.5 on white. */
const TEXT_COLOURS = {
  black: '#000000',
  grey: '#666666',
  red: '#c00000',
  orange: '#b45309',
  green: '#15803d',
  blue: '#0b57d0',
  purple: '#7030a0',
};
const HIGHLIGHTS = {
  yellow: '#ffff66',
  grey: '#e0e0e0',
  red: '#ffc7ce',
  orange: '#ffd9a0',
  green: '#c6efce',
  blue: '#cfe2ff',
  purple: '#e6d5f7',
};

export function StyleMenus({ editor }: { editor: Editor }) {
  const fonts = () => {
    const current = editor.getFontInfo()['fontFamily'] ?? '';
    return [
      choice(t.defaultStyle, current === '', () => editor.setFontFace(null)),
      ...Object.entries(FONTS).map(([name, fontFamily]) =>
        choice(name, current.includes(name), () => editor.setFontFace(fontFamily), { fontFamily }),
      ),
    ];
  };
  const sizes = () => {
    const current = editor.getFontInfo()['fontSize'];
    return [
      choice(t.defaultStyle, !current, () => editor.setFontSize(null)),
      ...SIZES_PT.map((size) => choice(`${size} pt`, current === `${size}pt`, () => editor.setFontSize(`${size}pt`))),
    ];
  };
  const colours = () => (
    <>
      <Palette title={t.textColour} colours={TEXT_COLOURS} onChoose={(colour) => editor.setTextColor(colour)} />
      <Palette title={t.highlight} colours={HIGHLIGHTS} onChoose={(colour) => editor.setHighlightColor(colour)} />
    </>
  );
  return (
    <>
      <StyleMenu name="font" editor={editor} content={fonts} />
      <StyleMenu name="fontSize" editor={editor} content={sizes} />
      <StyleMenu name="colours" editor={editor} content={colours} />
    </>
  );
}

function choice(label: string, isChosen: boolean, onClick: () => void, style?: { fontFamily: string }) {
  return (
    <button key={label} type="button" role="menuitemradio" aria-checked={isChosen} style={style} onClick={onClick}>
      <Icon name="check" /> {label}
    </button>
  );
}

interface PaletteProps {
  readonly title: string;
  readonly colours: Partial<Record<keyof typeof colourNames, string>>;
  readonly onChoose: (colour: string | null) => void;
}

function Palette({ title, colours, onChoose }: PaletteProps) {
  const swatch = (name: string, colour: string | null) => (
    <button
      key={name}
      type="button"
      role="menuitem"
      title={name}
      aria-label={`${title}: ${name}`}
      style={{ '--colour': colour }}
      onClick={() => onChoose(colour)}
    >
      {colour === null && <Icon name="block" />}
    </button>
  );
  return (
    <div class="palette">
      <span aria-hidden="true">{title}</span>
      {swatch(t.defaultStyle, null)}
      {Object.entries(colours).map(([name, colour]) => swatch(colourNames[name as keyof typeof colourNames], colour))}
    </div>
  );
}

interface StyleMenuProps {
  readonly name: 'font' | 'fontSize' | 'colours';
  readonly editor: Editor;
  readonly content: () => ComponentChildren;
}

function StyleMenu({ name, editor, content }: StyleMenuProps) {
  const id = useId();
  const [button, menu] = [useRef<HTMLButtonElement>(null), useRef<HTMLDivElement>(null)];
  const [isOpen, setIsOpen] = useState(false);
  useLayoutEffect(() => {
    if (!isOpen) return;
    placeMenu(menu.current!, button.current!.getBoundingClientRect());
    if (document.activeElement === button.current) menu.current!.querySelector('button')?.focus();
  }, [isOpen]);
  /** It runs before the entry's own handler, which needs the text's selection. */
  const close = (): void => {
    menu.current?.hidePopover();
    editor.focus();
  };
  // With a pointer the text keeps the focus, and a phone keeps its keyboard.
  const keepFocus = (event: Event): void => event.preventDefault();
  return (
    <>
      <button
        ref={button}
        type="button"
        class="icon-button"
        title={t[name]}
        aria-label={t[name]}
        aria-haspopup="menu"
        tabIndex={-1}
        popovertarget={id}
        onMouseDown={keepFocus}
      >
        <Icon name={name} />
      </button>
      <div
        id={id}
        ref={menu}
        class="drop-down style-menu"
        popover="auto"
        role="menu"
        aria-label={t[name]}
        onToggle={(event) => setIsOpen(event.newState === 'open')}
        onKeyDown={moveFocus}
        onMouseDown={keepFocus}
        onClickCapture={close}
      >
        {isOpen && content()}
      </div>
    </>
  );
}
