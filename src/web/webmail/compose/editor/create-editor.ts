/** Sets up Squire for a page that requires Trusted Types. */
import Squire from 'squire-rte';
// The package's main declaration file does not resolve with Node's rules.
import type { Squire as Editor } from 'squire-rte/dist/types/Editor.d.ts';
import { composeLimits } from '../draft/limits.ts';
import { QUOTE_STYLE } from '../draft/plain-text.ts';
import { restoreSources, toFragment } from './editor-html.ts';
import { splitQuotesOnEnter } from './split-quote.ts';

export type { Editor };

export function createEditor(root: HTMLElement, html: string): Editor {
  const editor: Editor = new Squire(root, {
    sanitizeToDOMFragment: toFragment,
    willCutCopy: restoreSources,
    tagAttributes: { blockquote: { style: QUOTE_STYLE } },
    undo: { documentSizeThreshold: 0, undoLimit: composeLimits.undoSteps },
    didError: reportError,
  });
  undoFromClones(editor, root);
  splitQuotesOnEnter(editor);
  // Squire indents lists with these, which traps keyboard users. Ctrl+] and Ctrl+[ do the same.
  editor.setKeyHandler('Tab', null).setKeyHandler('Shift-Tab', null);
  return editor.setHTML(html);
}

/** Squire's undo assigns to `innerHTML`, which the page forbids. So each undo state also keeps a clone of the DOM. */
function undoFromClones(editor: Editor, root: HTMLElement): void {
  const clones = new Map<string, Node>();
  const record = editor._recordUndoState.bind(editor);
  editor._recordUndoState = (range, replace) => {
    record(range, replace);
    const [html, kept] = [editor._undoStack[editor._undoIndex]!, new Set(editor._undoStack)];
    if (!clones.has(html)) clones.set(html, root.cloneNode(true));
    for (const key of clones.keys()) if (!kept.has(key)) clones.delete(key);
    return editor;
  };
  editor._setRawHTML = (html) => {
    root.replaceChildren(...clones.get(html)!.cloneNode(true).childNodes);
    root.querySelector('.squire-image-resize-container')?.remove();
    editor._ignoreChange = true;
    return editor;
  };
}
