/** The webmail's header, with the navigation, the search field for mail and the account menu. */
import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { Icon, type IconName, Logo } from '../parts/icon.tsx';
import { t as names } from '../parts/texts/collections.ts';
import { t } from '../parts/texts/mail.ts';
import { logOut } from '../self-service/server.ts';
import { session } from './client/jmap.ts';
import { limits } from './limits.ts';
import { showShortcuts } from './shortcut-help.tsx';
import { type Command, IconButton, MenuButton } from './ui/controls.tsx';
import { navigate, type Route, type Section } from './ui/routes.ts';
import { useShortcuts } from './ui/shortcuts.ts';

const SECTIONS: readonly (readonly [Section, string, IconName])[] = [
  ['mail', t.mail, 'mail'],
  ['calendar', names.calendar, 'calendar'],
  ['contacts', names.addressBook, 'group'],
];

interface TopBarProps {
  readonly section: Section;
  /** The button that opens the sidebar on a narrow screen. */
  readonly menu: Omit<Command, 'icon'>;
  readonly onShortcuts?: (() => void) | undefined;
  readonly children: ComponentChildren;
}

export function TopBar({ section, menu, onShortcuts = showShortcuts, children }: TopBarProps) {
  const items: Command[] = [
    { icon: 'settings', label: t.settings, onClick: () => location.assign('#overview') },
    { icon: 'keyboard', label: t.shortcuts, onClick: onShortcuts },
    { icon: 'logOut', label: t.logOut, onClick: () => void logOut() },
  ];
  return (
    <header class="top-bar">
      <IconButton icon="menu" {...menu} />
      <nav class="sections" aria-label={t.sections}>
        <Logo />
        {SECTIONS.map(([name, label, icon]) => (
          <a key={name} href={`#${name}`} aria-label={label} aria-current={name === section ? 'true' : undefined}>
            <Icon name={icon} /> <span>{label}</span>
          </a>
        ))}
      </nav>
      <div class="top-tools">{children}</div>
      <p class="me">
        <span>{session().username}</span>
      </p>
      <MenuButton icon="user" label={t.account} items={items} />
      <a class="button icon-button" href="#overview" title={t.settings} aria-label={t.settings}>
        <Icon name="settings" />
      </a>
    </header>
  );
}

function weekAgo(): string {
  const date = new Date();
  date.setDate(date.getDate() - 7);
  return [date.getFullYear(), date.getMonth() + 1, date.getDate()].join('-');
}

export function SearchBox({ route }: { route: Route }) {
  const input = useRef<HTMLInputElement>(null);
  const [text, setText] = useState('');
  useLayoutEffect(() => setText(route.search ?? ''), [route.search, route.folder]);
  useShortcuts({ '/': () => input.current?.focus() });
  const search = (words: string): void => {
    setText(words);
    navigate({ ...route, search: words.trim(), thread: undefined });
    // Closes a phone's keyboard, and lets the shortcuts act on the results.
    input.current?.blur();
  };
  const submit = (event: Event): void => {
    event.preventDefault();
    search(text);
  };
  const filter = (icon: IconName, label: string, term: string): Command => ({
    icon,
    label,
    onClick: () => {
      const words = `${text} ${term}`.trim();
      if (!term.endsWith(':')) return search(words);
      setText(words);
      input.current?.focus();
    },
  });
  const filters = [
    filter('user', t.from, 'from:'),
    filter('send', t.to, 'to:'),
    filter('list', t.subject, 'subject:'),
    filter('label', t.label, 'label:'),
    filter('mail', t.unread, 'is:unread'),
    filter('flag', t.flagged, 'is:flagged'),
    filter('attachment', t.hasAttachment, 'has:attachment'),
    filter('refresh', t.lastWeek, `after:${weekAgo()}`),
    filter('trash', t.anywhere, 'in:anywhere'),
  ];
  return (
    <search class="mail-search">
      <form onSubmit={submit}>
        <Icon name="search" />
        <input
          ref={input}
          type="search"
          aria-label={t.search}
          placeholder={t.search}
          autoCapitalize="none"
          maxLength={limits.searchCharacters}
          value={text}
          onInput={(event) => setText(event.currentTarget.value)}
        />
        {(text || route.search) && <IconButton icon="close" label={t.clearSearch} onClick={() => search('')} />}
        <MenuButton icon="filter" label={t.searchFilters} items={filters} />
      </form>
    </search>
  );
}
