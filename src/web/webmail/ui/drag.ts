/** Drags conversations and folders onto a folder. */
import { useState } from 'preact/hooks';
import type { FolderNode } from '../client/folder-tree.ts';

interface Dragged {
  readonly label: string;
  readonly accepts: (target: FolderNode, accountId: string) => boolean;
  readonly drop: (mailboxId: string) => void;
}

const TYPE = 'application/x-holdfast';
/** A page cannot read `dataTransfer` before the drop, but must decide earlier whether a target accepts it. */
let dragged: Dragged | undefined;

export function startDrag({ dataTransfer, target }: DragEvent, item: Dragged): void {
  if (dataTransfer === null) return;
  dragged = item;
  target?.addEventListener('dragend', endDrag, { once: true });
  const image = Object.assign(document.createElement('div'), { className: 'drag-image', textContent: item.label });
  document.body.append(image);
  dataTransfer.clearData();
  dataTransfer.setData(TYPE, item.label);
  dataTransfer.effectAllowed = 'move';
  dataTransfer.setDragImage(image, 0, 0);
  setTimeout(() => image.remove());
}

function endDrag(): void {
  dragged = undefined;
}

/** The properties of the element that represents the folder. */
export function useDropTarget(accountId: string, node: FolderNode) {
  const [isOver, setIsOver] = useState(false);
  const onDragOver = (event: DragEvent): void => {
    if (!event.dataTransfer?.types.includes(TYPE) || !dragged?.accepts(node, accountId)) return;
    event.preventDefault();
    setIsOver(true);
  };
  const onDrop = (event: DragEvent): void => {
    event.preventDefault();
    setIsOver(false);
    dragged?.drop(node.mailbox.id);
    endDrag();
  };
  return { 'data-drop': isOver, onDragEnter: onDragOver, onDragOver, onDragLeave: () => setIsOver(false), onDrop };
}
