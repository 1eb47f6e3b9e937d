/** What a pane shows when it is empty, loading or has failed. */
import type { ComponentChildren } from 'preact';
import { Icon, type IconName } from '../../parts/icon.tsx';
import { t as common } from '../../parts/texts/common.ts';
import { t } from '../../parts/texts/mail.ts';
import { errorText } from '../client/responses.ts';

export function Placeholder({
  icon,
  title,
  children,
}: {
  icon: IconName;
  title: string;
  children?: ComponentChildren;
}) {
  return (
    <div class="placeholder">
      <Icon name={icon} />
      <strong>{title}</strong>
      {children}
    </div>
  );
}

/** A spinner, or the error if there is one. */
export function Pending({ error, onRetry }: { error: unknown; onRetry: () => void }) {
  if (error === undefined) return <div class="placeholder spinner" role="progressbar" aria-label={common.loading} />;
  return (
    <Placeholder icon="warning" title={t.cannotLoad}>
      <p role="alert">{errorText(error)}</p>
      <button type="button" onClick={onRetry}>
        {common.retry}
      </button>
    </Placeholder>
  );
}
