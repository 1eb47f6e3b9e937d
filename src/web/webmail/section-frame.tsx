/** The frame of the calendar and the contacts: the mail view's header and sidebar around other content. */
import type { ComponentChildren } from 'preact';
import { Icon } from '../parts/icon.tsx';
import { t as common } from '../parts/texts/common.ts';
import { TopBar } from './top-bar.tsx';
import type { Command } from './ui/controls.tsx';
import { useDrawer, useTitle } from './ui/frame-hooks.ts';
import type { Section } from './ui/routes.ts';

interface FrameProps {
  readonly section: Section;
  readonly title: string;
  /** The large button of the sidebar, which floats on a narrow screen. */
  readonly primary: Command;
  /** For the header, such as a search field. */
  readonly tools?: ComponentChildren;
  readonly sidebarLabel: string;
  /** On a narrow screen the sidebar is a drawer, which `close` closes. */
  readonly sidebar: (close: () => void) => ComponentChildren;
  readonly onShortcuts?: () => void;
  /** A `main` element. */
  readonly children: ComponentChildren;
}

export function SectionFrame({ section, title, primary, tools, sidebarLabel, sidebar, ...props }: FrameProps) {
  const drawer = useDrawer();
  const menu = { label: sidebarLabel, onClick: () => drawer.setIsOpen(!drawer.isOpen) };
  useTitle(title);
  return (
    <div class="mail-view" data-section={section} data-drawer={drawer.isOpen}>
      <TopBar section={section} menu={menu} onShortcuts={props.onShortcuts}>
        {tools}
      </TopBar>
      <nav class="sidebar" aria-label={sidebarLabel} onKeyDown={drawer.onKeyDown}>
        <button type="button" class="primary new-message" onClick={primary.onClick}>
          <Icon name={primary.icon} /> {primary.label}
        </button>
        <div class="folder-lists" ref={drawer.element}>
          {sidebar(drawer.close)}
        </div>
        <button type="button" class="scrim" aria-label={common.close} onClick={drawer.close} />
      </nav>
      {props.children}
    </div>
  );
}
