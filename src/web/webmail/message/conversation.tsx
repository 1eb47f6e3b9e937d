/** A conversation: its subject, its messages from oldest to newest, and the buttons to reply. */
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { Icon } from '../../parts/icon.tsx';
import { t as common } from '../../parts/texts/common.ts';
import { t } from '../../parts/texts/message.ts';
import { useObserved } from '../client/observable.ts';
import type { EmailSummary } from '../client/types.ts';
import { shownDraft } from '../compose/open-draft.ts';
import type { ConversationProps } from '../contracts.ts';
import { highlight } from '../html/markup.ts';
import { IconButton } from '../ui/controls.tsx';
import { useShortcuts } from '../ui/shortcuts.ts';
import { messageLimits } from './limits.ts';
import { composeCommands, Message } from './message.tsx';
import { initiallyExpanded, outline } from './outline.ts';
import { discardPrintJob, printMessages } from './print.tsx';

export function Conversation({ accountId, emails: all, matchId, terms, actions }: ConversationProps) {
  const emails = useWithoutShownDraft(all);
  const { expanded, setExpanded } = useExpansion(emails, matchId);
  const root = useRef<HTMLDivElement>(null);
  const find = (id = '') => root.current?.querySelector(`[data-email="${CSS.escape(id)}"]`);
  useLayoutEffect(() => find(matchId ?? [...expanded.keys()][0])?.scrollIntoView({ block: 'nearest' }), []);
  const newest = emails.findLast(({ keywords }) => !keywords['$draft']);
  const [reply, replyAll, forward] = newest ? composeCommands(accountId, newest) : [];
  useShortcuts({ r: reply?.onClick, a: replyAll?.onClick, f: forward?.onClick });
  const print = usePrinting(accountId, emails);
  const recent = emails.slice(-messageLimits.messagesPerStep);
  const isAllExpanded = recent.every(({ id }) => expanded.get(id));
  const reveal = (hidden: readonly EmailSummary[]): void => {
    setExpanded(hidden.slice(0, messageLimits.messagesPerStep), false);
    requestAnimationFrame(() => find(hidden[0]?.id)?.querySelector('button')?.focus());
  };
  return (
    <div class="letters" ref={root}>
      <div class="letters-head">
        <Subject text={emails[0]?.subject || common.noSubject} terms={terms} />
        {emails.length > 1 && (
          <IconButton
            icon={isAllExpanded ? 'fold' : 'unfold'}
            label={isAllExpanded ? t.collapseAll : t.expandAll}
            onClick={() => setExpanded(recent, !isAllExpanded)}
          />
        )}
        <IconButton icon="print" label={t.printConversation} onClick={print} />
      </div>
      {outline(emails, (id) => expanded.has(id)).map((row) =>
        Array.isArray(row) ? (
          <button key={`before ${row[0]?.id}`} type="button" class="letters-hidden" onClick={() => reveal(row)}>
            {t.moreMessages(row.length)}
          </button>
        ) : (
          <Message
            key={row.id}
            {...{ accountId, actions, terms }}
            email={row}
            isExpanded={expanded.get(row.id) === true}
            onToggle={() => setExpanded([row], !expanded.get(row.id))}
          />
        ),
      )}
      <div class="actions letters-foot">
        {composeCommands(accountId, emails.at(-1)!).map(({ icon, label, onClick }) => (
          <button key={label} type="button" onClick={onClick}>
            <Icon name={icon} /> {label}
          </button>
        ))}
      </div>
    </div>
  );
}

/** The saved version of the draft that is being written below would take the room of the mail that it answers. */
function useWithoutShownDraft(emails: readonly EmailSummary[]): readonly EmailSummary[] {
  const uniqueId = useObserved(shownDraft).value?.sync.state.uniqueId;
  const others = emails.filter(
    ({ keywords, messageId }) => !(keywords['$draft'] && messageId?.[0]?.startsWith(`${uniqueId}@`)),
  );
  return others.length > 0 ? others : emails;
}

/** A message without an entry in `expanded` is collapsed, and may be hidden. New arrivals are expanded. */
function useExpansion(emails: readonly EmailSummary[], matchId: string | undefined) {
  const [expanded, update] = useState(() => new Map(initiallyExpanded(emails, matchId).map((id) => [id, true])));
  const set = (ids: readonly string[], isExpanded: boolean): void =>
    update((before) => new Map([...before, ...ids.map((id) => [id, isExpanded] as const)]));
  const previous = useRef(emails);
  useLayoutEffect(() => {
    const known = new Set(previous.current.map(({ id }) => id));
    const arrived = initiallyExpanded(emails).filter((id) => !known.has(id));
    previous.current = emails;
    if (arrived.length > 0) set(arrived, true);
  }, [emails]);
  // After a reload, the results of a search may come later than the conversation.
  useLayoutEffect(() => {
    if (matchId !== undefined) set([matchId], true);
  }, [matchId]);
  const setExpanded = (some: readonly EmailSummary[], isExpanded: boolean): void =>
    set(
      some.map(({ id }) => id),
      isExpanded,
    );
  return { expanded, setExpanded };
}

/** Also takes over Ctrl+P, because the browser would print only the visible part of the scrolling panes. */
function usePrinting(accountId: string, emails: readonly EmailSummary[]): () => void {
  const print = (): void => void printMessages(accountId, emails);
  useLayoutEffect(() => {
    const onKey = (event: KeyboardEvent): void => {
      if (event.key !== 'p' || !(event.ctrlKey || event.metaKey) || event.shiftKey) return;
      event.preventDefault();
      print();
    };
    addEventListener('keydown', onKey);
    return () => removeEventListener('keydown', onKey);
  });
  useLayoutEffect(() => discardPrintJob, []);
  return print;
}

function Subject({ text, terms }: { text: string; terms: readonly string[] }) {
  const span = useRef<HTMLSpanElement>(null);
  useLayoutEffect(() => {
    span.current!.textContent = text;
    highlight(span.current!, terms);
  }, [text, terms.join('\n')]);
  return (
    <h2 dir="auto">
      <span ref={span} />
    </h2>
  );
}
