/** The dialog that shares and publishes a calendar, or shares an address book. */

import { Icon } from '../../parts/icon.tsx';
import { t } from '../../parts/texts/sharing.ts';
import type { OutputOf } from '../../self-service/server.ts';
import { callAction } from '../client/actions.ts';
import { openDialog } from '../ui/dialogs.tsx';
import { type Collection, labelOf, refOf } from './collections.ts';
import { PublishSection } from './publish-section.tsx';
import { ShareList } from './share-list.tsx';

type Level = OutputOf<'shares'>[number]['level'];

export function openShares(collection: Collection): void {
  void openDialog(t.shareTitle(labelOf(collection)), () => <Shares shown={collection} />);
}

function Shares({ shown }: { shown: Collection }) {
  const [collection, isCalendar] = [refOf(shown), shown.kind === 'calendar'];
  return (
    <>
      <ShareList<Level>
        ownerAddress={shown.ownerAddress}
        levels={(Object.entries(t.levels) as [Level, string][]).filter(([key]) => isCalendar || key !== 'freeBusy')}
        initialLevel="read"
        load={() => callAction('shares', { collection })}
        share={(change) => callAction('share', { collection, ...change })}
        end={(granteeGuid) => callAction('end-share', { collection, granteeGuid })}
      />
      {isCalendar && shown.isOwn && <PublishSection shown={shown} />}
      {isCalendar && (
        <div class="letter-notice">
          <Icon name="lock" />
          <p>{t.staysPrivate}</p>
        </div>
      )}
    </>
  );
}
