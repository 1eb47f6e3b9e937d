/** The layout components of every page: its heading, panels, property lists, an error and a loading state. */
import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { hasUserMovedFocus } from './focus.tsx';
import { t } from './texts/parts.ts';

interface HeadProps {
  readonly title: string;
  readonly about?: ComponentChildren;
  /** The list that this object belongs to. */
  readonly parent?: readonly [address: string, title: string];
  /** Buttons. */
  readonly children?: ComponentChildren;
}

/** Takes the focus, so that the Tab key continues in the new page and a screen reader announces it. */
export function PageHead({ title, about, parent, children }: HeadProps) {
  const heading = useRef<HTMLHeadingElement>(null);
  useLayoutEffect(() => {
    // The menu works while a page loads. A user who has gone on to a link would lose the next key.
    if (!hasUserMovedFocus()) heading.current?.focus({ preventScroll: true });
    scrollTo(0, 0);
  }, []);
  return (
    <div class="page-head">
      <div>
        {parent && (
          <a class="parent" href={parent[0]}>
            {parent[1]}
          </a>
        )}
        <h1 tabIndex={-1} ref={heading}>
          {title}
        </h1>
        {about && <p class="quiet">{about}</p>}
      </div>
      <div class="actions">{children}</div>
    </div>
  );
}

export function Panel(props: { title: string; actions?: ComponentChildren; children: ComponentChildren }) {
  const { title, actions, children } = props;
  return (
    <section class="panel" aria-label={title}>
      <div class="panel-head">
        <h2>{title}</h2>
        <div class="actions">{actions}</div>
      </div>
      {children}
    </section>
  );
}

/** Values by label. */
export function Facts({ facts }: { facts: Readonly<Record<string, ComponentChildren>> }) {
  return (
    <dl class="facts">
      {Object.entries(facts).map(([label, value]) => (
        <div key={label}>
          <dt>{label}</dt>
          <dd>{value === '' ? <span class="quiet">{t.notSet}</span> : value}</dd>
        </div>
      ))}
    </dl>
  );
}

/** Renders nothing for an empty text. */
export function Fault({ text }: { text: string }) {
  if (text === '') return null;
  return (
    <p class="notice bad" role="alert">
      {text}
    </p>
  );
}

export function Loading() {
  return <p class="empty">{t.loading}</p>;
}
