/** A user looks for missing mail in Junk, so that folder points to her quarantine. */
import { t } from '../../parts/texts/junk.ts';
import { callAction } from '../client/actions.ts';
import { useLoaded } from '../ui/use-loaded.tsx';

export function QuarantineLink() {
  const { value } = useLoaded((signal) => callAction('has-quarantine', {}, { signal }), []);
  if (!value?.isInUse) return null;
  return (
    <div class="list-note">
      <a href="#quarantine">{t.moreSpam}</a>
    </div>
  );
}
