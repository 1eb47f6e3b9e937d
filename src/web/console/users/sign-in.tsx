/** The panels for one user's web login, and for the organisation's single sign-on. */
import type { Row } from '../../../admin/command.ts';
import { Panel } from '../../parts/layout.tsx';
import { Loaded } from '../parts/notices.tsx';
import { SettingsPanel, TaskButton } from '../parts/page.tsx';
import { useQuery } from '../query.ts';
import { mayRun, useSession } from '../session.ts';
import { editProvider, editWebLogin, removeProvider, resetOpenIdLink, resetSecondFactor } from '../tasks/sign-in.ts';

export function WebLogin({ user }: { user: Row }) {
  return (
    <SettingsPanel title="Web login" task={editWebLogin(user)}>
      <div class="inset actions">
        <TaskButton task={resetSecondFactor(user)} kind="small" />
        <TaskButton task={resetOpenIdLink(user)} kind="small" />
      </div>
    </SettingsPanel>
  );
}

export function SingleSignOn() {
  return mayRun(useSession(), 'Get-OpenIdProvider') ? <Provider /> : null;
}

function Provider() {
  const query = useQuery('Get-OpenIdProvider');
  if (query.answer?.rows.length === 0)
    return (
      <Panel title="Single sign-on" actions={<TaskButton task={editProvider()} kind="small" />}>
        <p class="empty">No OpenID Connect provider is set.</p>
      </Panel>
    );
  return (
    <Loaded query={query}>
      {(provider) => (
        <SettingsPanel title="Single sign-on" task={editProvider(provider)}>
          <div class="inset actions">
            <TaskButton task={removeProvider()} kind="small" />
          </div>
        </SettingsPanel>
      )}
    </Loaded>
  );
}
