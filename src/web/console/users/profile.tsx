/** What the global address list shows about a user. */
import type { Row } from '../../../admin/command.ts';
import { Panel } from '../../parts/layout.tsx';
import { textOf } from '../labels.ts';
import { Loaded } from '../parts/notices.tsx';
import { SettingsPanel, TaskButton } from '../parts/page.tsx';
import { useQuery } from '../query.ts';
import { changePhoto, editProfile, removePhoto } from '../tasks/profile.ts';

export function Profile({ user }: { user: Row }) {
  const query = useQuery('Get-User', { Identity: user['Identity'] });
  return (
    <Loaded query={query}>
      {(current) => (
        <>
          <SettingsPanel title="Profile" task={editProfile(current)} />
          <Panel
            title="Photo"
            actions={
              <>
                {current['HasPicture'] === true && <TaskButton task={removePhoto(current)} kind="small" />}
                <TaskButton task={changePhoto(current)} kind="small" />
              </>
            }
          >
            {current['HasPicture'] === true ? <Photo user={current} /> : <p class="empty">No photo.</p>}
          </Panel>
        </>
      )}
    </Loaded>
  );
}

function Photo({ user }: { user: Row }) {
  const query = useQuery('Get-UserPhoto', { Identity: user['Identity'] });
  const sourceOf = (photo: Row) => `data:${textOf(photo['ContentType'])};base64,${textOf(photo['PictureData'])}`;
  return (
    <Loaded query={query}>
      {(photo) => <img class="user-photo" alt={textOf(user['Name'])} src={sourceOf(photo)} />}
    </Loaded>
  );
}
