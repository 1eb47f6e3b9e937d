/** The rich text editor with its inline pictures. */
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { showError } from '../../ui/toasts.tsx';
import type { Body } from '../draft/draft.ts';
import { fileOfDataUrl, PICTURE_TYPES } from '../draft/embedded-pictures.ts';
import { toPlainText } from '../draft/plain-text.ts';
import { createEditor, type Editor } from './create-editor.ts';
import { createPicture, restoreSources } from './editor-html.ts';
import { dataUrlOf } from './signature-pictures.ts';
import { editLink, Toolbar } from './toolbar.tsx';

/** The initial width of a large picture in a signature. */
const LOGO_PIXELS = 240;

interface Pictures {
  /** Returns its content id, or null if it is refused. */
  addPicture(file: File): string | null;
  pictureUrl(cid: string): Promise<string | undefined>;
}

interface Props {
  readonly label: string;
  readonly html: string;
  readonly onChange: (body: Body & { html: string }) => void;
  /** Without it, pictures are embedded as data: URLs. */
  readonly pictures?: Pictures;
}

export function RichEditor({ label, html, onChange, pictures }: Props) {
  const root = useRef<HTMLDivElement>(null);
  const [editor, setEditor] = useState<Editor>();
  const shownHtml = useRef(html);
  useLayoutEffect(() => {
    const created = createEditor(root.current!, html);
    created.addEventListener('input', () => {
      const current = restoreSources(created.getHTML());
      if (pictures) showPictures(created, pictures);
      if (current === shownHtml.current) return;
      shownHtml.current = current;
      onChange({ html: current, text: toPlainText(created.getRoot()) });
    });
    created.addEventListener('willPaste', (event: Event) => {
      if (pictures) attachEmbedded((event as CustomEvent<{ fragment: ParentNode }>).detail.fragment, pictures);
    });
    for (const key of ['Ctrl-k', 'Meta-k'])
      created.setKeyHandler(key, (_editor: Editor, event: Event) => {
        event.preventDefault();
        void editLink(created);
      });
    setEditor(created);
    return () => created.destroy();
  }, []);
  useLayoutEffect(() => {
    if (html !== shownHtml.current) editor?.setHTML(html);
    shownHtml.current = html;
    if (editor && pictures) showPictures(editor, pictures);
  }, [html, editor]);
  const insert = editor && ((files: readonly File[]) => void insertPictures(editor, pictures, files).catch(showError));
  /** Other files bubble up, and become attachments. */
  const receive = (event: Event, data: DataTransfer | null): void => {
    const files = filesIn(event, data);
    if (!insert || files.length === 0 || !files.every(({ type }) => PICTURE_TYPES.includes(type))) return;
    event.preventDefault();
    event.stopPropagation();
    if (event instanceof DragEvent) moveCursor(editor, event);
    insert(files);
  };
  return (
    <div
      class="rich-editor"
      onPasteCapture={(event) => receive(event, event.clipboardData)}
      onDropCapture={(event) => receive(event, event.dataTransfer)}
    >
      {/* biome-ignore lint/a11y/useSemanticElements: a textarea cannot hold formatted text */}
      <div ref={root} class="rich-text" role="textbox" tabIndex={0} aria-multiline="true" aria-label={label} />
      {insert && <Toolbar editor={editor} onPictures={insert} />}
    </div>
  );
}

/** Office programs add a picture of the copied text, and a picture that is moved in the editor is a file too. */
export function filesIn(event: Event, data: DataTransfer | null): File[] {
  const isText = data?.types.includes('text/html') && (event.type === 'drop' || data.types.includes('text/plain'));
  return isText ? [] : [...(data?.files ?? [])];
}

function moveCursor(editor: Editor, { clientX, clientY }: DragEvent): void {
  const position = document.caretPositionFromPoint?.(clientX, clientY);
  if (!position || !editor.getRoot().contains(position.offsetNode)) return;
  const range = new Range();
  range.setStart(position.offsetNode, position.offset);
  range.collapse(true);
  editor.setSelection(range);
}

async function insertPictures(editor: Editor, pictures: Pictures | undefined, files: readonly File[]): Promise<void> {
  editor.saveUndoState();
  for (const file of files) {
    const cid = pictures?.addPicture(file);
    if (cid === null) continue;
    const picture = createPicture(cid === undefined ? await dataUrlOf(file) : `cid:${cid}`);
    if (pictures) picture.alt = file.name;
    else picture.width = Math.min(LOGO_PIXELS, (await createImageBitmap(file)).width);
    picture.style.maxWidth = '100%';
    editor.insertElement(picture);
  }
}

/** A pasted picture is uploaded once, and does not fill the browser's backup of the draft. */
function attachEmbedded(fragment: ParentNode, pictures: Pictures): void {
  for (const { dataset } of fragment.querySelectorAll('img')) {
    const file = fileOfDataUrl(dataset['source'] ?? '');
    const cid = file ? pictures.addPicture(file) : null;
    if (cid !== null) dataset['source'] = `cid:${cid}`;
  }
}

function showPictures(editor: Editor, pictures: Pictures): void {
  for (const picture of editor.getRoot().querySelectorAll<HTMLImageElement>('[data-source^="cid:"][src^="data:"]')) {
    const show = (url: string | undefined) => url && editor.modifyDocument(() => picture.setAttribute('src', url));
    void pictures.pictureUrl(picture.dataset['source']!.slice('cid:'.length)).then(show);
  }
}
