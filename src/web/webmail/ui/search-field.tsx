/** The search field in the header of the calendar and the contacts. */
import { useRef } from 'preact/hooks';
import { Icon } from '../../parts/icon.tsx';
import { t as mail } from '../../parts/texts/mail.ts';
import { limits } from '../limits.ts';
import { IconButton } from './controls.tsx';
import { useShortcuts } from './shortcuts.ts';

interface Props {
  readonly label: string;
  readonly text: string;
  readonly onChange: (text: string) => void;
  readonly onSubmit: () => void;
}

export function SearchField({ label, text, onChange, onSubmit }: Props) {
  const input = useRef<HTMLInputElement>(null);
  useShortcuts({ '/': () => input.current?.focus() });
  const submit = (event: Event): void => {
    event.preventDefault();
    onSubmit();
  };
  return (
    <search class="mail-search">
      <form onSubmit={submit}>
        <Icon name="search" />
        <input
          ref={input}
          type="search"
          aria-label={label}
          placeholder={label}
          maxLength={limits.searchCharacters}
          value={text}
          onInput={(event) => onChange(event.currentTarget.value)}
        />
        {text && <IconButton icon="close" label={mail.clearSearch} onClick={() => onChange('')} />}
      </form>
    </search>
  );
}
