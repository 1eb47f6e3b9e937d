/** One conversation or message in the list. */
import { Icon, type IconName } from '../../parts/icon.tsx';
import { formatDateTime, formatShortDate } from '../../parts/texts/catalogue.ts';
import { t as common } from '../../parts/texts/common.ts';
import { t as compose } from '../../parts/texts/compose.ts';
import { t } from '../../parts/texts/mail.ts';
import { formatSize } from '../../parts/texts/parts.ts';
import { folderName } from '../client/folder-tree.ts';
import { session } from '../client/jmap.ts';
import { useScheduled } from '../compose/scheduled.ts';
import { LabelChips } from '../labels/label-views.tsx';
import { limits } from '../limits.ts';
import { openContextMenu } from '../ui/context-menu.tsx';
import { Avatar } from '../ui/controls.tsx';
import { startDrag } from '../ui/drag.ts';
import { Marks } from '../ui/marks.tsx';
import { type Route, routeUrl } from '../ui/routes.ts';
import { rowCommands } from './action-bar.tsx';
import type { ListController } from './list-controller.ts';
import type { ListWindow, Row } from './list-window.ts';
import { snippetParts } from './search.ts';
import { NONE, withSelected } from './selection.ts';
import { type Summary, summarise, visibleEmails } from './summary.ts';

interface Props {
  readonly controller: ListController;
  readonly route: Route;
  readonly row: Row;
  readonly index: number;
  readonly isSelected: boolean;
  /** Only one row is a tab stop. The arrow keys reach the others. */
  readonly tabIndex: number;
}

export function ListRow({ controller, route, row, index, isSelected, tabIndex }: Props) {
  const { list } = controller;
  const { key } = row;
  const emails = visibleEmails(list.allOf(key) ?? [], list.scope, list.cache.mailboxes, row.id);
  const own = { address: session().username, sentId: list.cache.withRole('sent')?.id };
  const summary = summarise(emails, row.id, list.scope, own);
  if (summary === undefined) return null;
  const toggle = (event: MouseEvent): void => controller.toggle(key, event.shiftKey ? index : undefined);
  const click = (event: MouseEvent): void => {
    const isTouchSelecting = controller.selectedCount > 0 && matchMedia('(hover: none)').matches;
    if (!(event.shiftKey || event.ctrlKey || event.metaKey || isTouchSelecting)) return controller.select(NONE);
    event.preventDefault();
    toggle(event);
  };
  const targetOf = () => (isSelected ? controller.selection : withSelected(NONE, [key], true));
  const drag = (event: DragEvent): void => {
    const target = targetOf();
    if (!controller.can('move', target)) return event.preventDefault();
    startDrag(event, {
      label: (list.view.isThreaded ? t.conversationCount : t.messageCount)(isSelected ? controller.selectedCount : 1),
      accepts: ({ mailbox }) => mailbox.myRights.mayAddItems && mailbox.id !== list.scope.folderId,
      drop: (mailboxId) => controller.run('move', target, mailboxId),
    });
  };
  const label = `${t.select}: ${summary.email.subject || common.noSubject}`;
  return (
    <>
      <label class="row-check">
        <Avatar address={summary.person} />
        <input type="checkbox" aria-label={label} tabIndex={tabIndex} checked={isSelected} onClick={toggle} />
      </label>
      <a
        href={routeUrl({ ...route, thread: key })}
        aria-current={route.thread === key ? 'true' : undefined}
        data-unread={summary.isUnread}
        tabIndex={tabIndex}
        onClick={click}
        onDragStart={drag}
        onContextMenu={(event) => openContextMenu(event, t.more, rowCommands(controller, targetOf()))}
      >
        <RowText list={list} summary={summary} />
      </a>
    </>
  );
}

function RowText({ list, summary }: { list: ListWindow; summary: Summary }) {
  const { email, count } = summary;
  const isScheduled = useScheduled(list.cache.accountId).some(({ emailId }) => emailId === email.id);
  const snippet = list.snippets.get(email.id);
  const folder = list.scope.folderId === undefined && list.cache.mailbox(Object.keys(email.mailboxIds)[0]);
  return (
    <>
      <span class="row-line">
        {summary.isUnread && <span class="unread-dot" role="img" aria-label={t.unread} />}
        <bdi class="row-names">{summary.names}</bdi>
        {count > 1 && (
          <span class="row-tag" role="img" aria-label={t.messageCount(count)}>
            {count}
          </span>
        )}
        {summary.hasDraft && <span class="row-draft">{t.draft}</span>}
        {isScheduled && <span class="row-draft">{compose.scheduled}</span>}
        {list.view.sorting.field === 'size' && <span class="row-tag">{formatSize(email.size ?? 0)}</span>}
        <time dateTime={email.receivedAt} title={formatDateTime(email.receivedAt)}>
          {formatShortDate(email.receivedAt)}
        </time>
      </span>
      <span class="row-line">
        <bdi class="row-subject">{highlighted(snippet?.subject) ?? (email.subject || common.noSubject)}</bdi>
        <LabelChips emails={summary.listed} most={limits.rowLabels} />
        <Marks emails={summary.listed} />
        {summary.hasAttachment && <Sign icon="attachment" label={t.hasAttachment} />}
        {summary.isFlagged && <Sign icon="flag" label={t.flagged} />}
      </span>
      <span class="row-line">
        <bdi class="row-preview">{highlighted(snippet?.preview) ?? email.preview}</bdi>
        {folder && <span class="row-tag">{folderName(folder)}</span>}
      </span>
    </>
  );
}

function Sign({ icon, label }: { icon: IconName; label: string }) {
  return (
    <span class={`row-sign row-${icon}`} role="img" aria-label={label} title={label}>
      <Icon name={icon} />
    </span>
  );
}

/** More text before the first match would push it out of the row. */
const LEAD_CHARACTERS = 24;

function highlighted(snippet: string | null | undefined) {
  if (!snippet) return undefined;
  const [lead = '', ...rest] = snippetParts(snippet);
  const isCut = rest.length > 0 && lead.length > LEAD_CHARACTERS;
  const start = isCut ? `…${lead.slice(-LEAD_CHARACTERS).replace(/^\S*\s/, '')}` : lead;
  return [start, ...rest.map((part, index) => (index % 2 === 0 ? <mark key={index}>{part}</mark> : part))];
}
