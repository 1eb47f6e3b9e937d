/** To, Cc or Bcc: finished entries as chips, followed by a combobox with suggestions. */
import type { ComponentChildren } from 'preact';
import { useId, useRef, useState } from 'preact/hooks';
import { Icon } from '../../parts/icon.tsx';
import { t } from '../../parts/texts/compose.ts';
import type { EmailAddress } from '../client/types.ts';
import type { Group } from '../collections/groups.ts';
import { Avatar } from '../ui/controls.tsx';
import { showToast } from '../ui/toasts.tsx';
import { formatAddress, isValidAddress, parseAddresses, uniqueAddresses } from './draft/addresses.ts';
import { type RecipientField, recipientsOf } from './draft/draft.ts';
import { composeLimits } from './draft/limits.ts';
import type { OpenDraft } from './open-draft.ts';
import { suggestionKey, useRecipientSuggestions } from './suggestions.ts';

function useRecipients(open: OpenDraft, field: RecipientField) {
  const [list, typed] = [open.draft[field], open.draft.typed[field] ?? ''];
  // Undefined: the list is closed. -1: nothing is highlighted.
  const [highlighted, highlight] = useState<number>();
  const suggestions = useRecipientSuggestions(highlighted === undefined ? '' : typed.trim(), list);
  const set = (entries: readonly EmailAddress[], text: string): void => {
    if (entries.length > Math.max(list.length, composeLimits.recipients))
      open.report(t.tooManyRecipients(composeLimits.recipients));
    else open.edit({ [field]: uniqueAddresses(entries), typed: { ...open.draft.typed, [field]: text } });
    // A complete address must not be replaced by a longer one that starts the same.
    highlight(/@.*\..{2}/.test(text) ? -1 : 0);
  };
  const finish = (): void => {
    if (open.draft.typed[field]) set(recipientsOf(open.draft, [field]), '');
  };
  const choose = (suggestion: EmailAddress | Group): void => {
    if ('email' in suggestion) return set([...list, suggestion], '');
    set([...list, ...suggestion.addresses], '');
    if (suggestion.unreachable.length > 0)
      showToast({ text: t.withoutAddress(suggestion.unreachable.join(', ')), isError: true });
  };
  const reopen = (address: EmailAddress): void =>
    set(uniqueAddresses(recipientsOf(open.draft, [field]), [address]), formatAddress(address));
  const onInput = ({ currentTarget: { value } }: { currentTarget: HTMLInputElement }): void => {
    const entries = /[,; ]$/.test(value) ? parseAddresses(value) : [];
    if (entries.length > 0 && entries.every(isValidAddress)) set([...list, ...entries], '');
    else set(list, value.trimStart());
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    const { key } = event;
    const [index, count] = [highlighted ?? -1, suggestions.length];
    if (event.isComposing || event.ctrlKey || event.metaKey || event.shiftKey) return;
    if (suggestions[index] && (key === 'Enter' || key === 'Tab')) choose(suggestions[index]);
    else if (key === 'Enter') finish();
    else if (key === 'ArrowDown') highlight((index + 1) % Math.max(1, count));
    else if (key === 'ArrowUp') highlight((index > 0 ? index : count) - 1);
    else if (key === 'Escape' && count > 0) highlight(undefined);
    else if (key === 'Backspace' && typed === '' && list.length > 0 && !event.repeat) set(list.slice(0, -1), '');
    else return;
    event.preventDefault();
  };
  /** The input itself would join the lines of a pasted column. */
  const onPaste = (event: ClipboardEvent & { currentTarget: HTMLInputElement }): void => {
    const pasted = event.clipboardData?.getData('text/plain') ?? '';
    const { selectionStart, selectionEnd } = event.currentTarget;
    if (!pasted.includes('@')) return;
    event.preventDefault();
    const [before, after] = [typed.slice(0, selectionStart!), typed.slice(selectionEnd!)];
    set([...list, ...parseAddresses([before, pasted, after].join(typed.includes('@') ? '\n' : ''))], '');
  };
  return {
    list,
    typed,
    suggestions,
    highlighted,
    set,
    choose,
    reopen,
    handlers: { onInput, onKeyDown, onPaste, onBlur: finish },
  };
}

export function Recipients(props: { open: OpenDraft; field: RecipientField; children?: ComponentChildren }) {
  const { open, field, children } = props;
  const { list, typed, suggestions, highlighted = -1, set, choose, reopen, handlers } = useRecipients(open, field);
  const [id, input] = [useId(), useRef<HTMLInputElement>(null)];
  const change = (address: EmailAddress, isRemoved: boolean): void => {
    if (isRemoved) set(uniqueAddresses(list, [address]), typed);
    else reopen(address);
    input.current?.focus();
  };
  return (
    <div class="compose-row">
      <label for={id}>{t[field]}</label>
      <div class="recipients">
        {list.map((address) => (
          <Chip key={address.email} address={address} onChange={(isRemoved) => change(address, isRemoved)} />
        ))}
        <input
          id={id}
          ref={input}
          name={field}
          type="text"
          role="combobox"
          inputMode="email"
          autoComplete="off"
          autoCapitalize="none"
          spellcheck={false}
          aria-autocomplete="list"
          aria-expanded={suggestions.length > 0}
          aria-controls={`${id}-list`}
          aria-describedby={`${id}-count`}
          aria-activedescendant={suggestions[highlighted] && `${id}-${highlighted}`}
          value={typed}
          {...handlers}
        />
      </div>
      {children}
      <span id={`${id}-count`} class="unseen" aria-live="polite">
        {t.recipientCount(list.length)}
      </span>
      <div
        id={`${id}-list`}
        class="suggestions"
        role="listbox"
        aria-label={t.suggestions}
        hidden={suggestions.length === 0}
      >
        {suggestions.map((address, index) => (
          <Suggestion
            key={suggestionKey(address)}
            id={`${id}-${index}`}
            address={address}
            isSelected={index === highlighted}
            onChoose={() => choose(address)}
          />
        ))}
      </div>
    </div>
  );
}

export function Suggestion(props: {
  id: string;
  address: EmailAddress | Group;
  isSelected: boolean;
  onChoose: () => void;
}) {
  const { id, address, isSelected, onChoose } = props;
  return (
    <button
      id={id}
      type="button"
      role="option"
      tabIndex={-1}
      aria-selected={isSelected}
      onMouseDown={(event) => event.preventDefault()}
      onClick={onChoose}
    >
      {'email' in address ? (
        <>
          <Avatar address={address} />
          <Named address={address} />
        </>
      ) : (
        <>
          <span class="avatar group-avatar">
            <Icon name="group" />
          </span>
          <span class="named">
            <bdi>{address.label}</bdi> <span class="quiet">{t.recipientCount(address.addresses.length)}</span>
          </span>
        </>
      )}
    </button>
  );
}

/** The address is always shown, because anybody can use any name. */
function Named({ address: { name, email } }: { address: EmailAddress }) {
  return (
    <span class="named">
      <bdi>{name || email}</bdi> {name && <bdi class="quiet">{email}</bdi>}
    </span>
  );
}

function Chip({ address, onChange }: { address: EmailAddress; onChange: (isRemoved: boolean) => void }) {
  const isValid = isValidAddress(address);
  return (
    <span class={isValid ? 'recipient' : 'recipient bad'}>
      <button
        type="button"
        title={isValid ? t.edit(address.email) : t.invalidAddress(address.email)}
        onClick={() => onChange(false)}
        onKeyDown={({ key }) => (key === 'Delete' || key === 'Backspace') && onChange(true)}
      >
        {!isValid && <Icon name="warning" />}
        <Named address={address} />
      </button>
      <button type="button" tabIndex={-1} aria-label={t.remove(address.email)} onClick={() => onChange(true)}>
        <Icon name="close" />
      </button>
    </span>
  );
}
