/** Opens composer windows, restores them after a reload, and protects their text when the user leaves. */
import { useEffect } from 'preact/hooks';
import { t } from '../../parts/texts/compose.ts';
import { beforeLogOut } from '../../self-service/server.ts';
import { useObserved } from '../client/observable.ts';
import { sleep } from '../client/transport.ts';
import type { ComposeRequest } from '../contracts.ts';
import { confirmAction } from '../ui/dialogs.tsx';
import { showToast } from '../ui/toasts.tsx';
import { backupKeys, readBackup, removeBackup, withBackupLock } from './backups.ts';
import { ComposeWindow } from './compose-window.tsx';
import { composeLimits } from './draft/limits.ts';
import { firstState } from './first-draft.ts';
import { loadIdentities } from './identities.ts';
import { explain, OpenDraft, openDraft, openDrafts, shownDraft } from './open-draft.ts';

/** Requests that are loading, so that a double click opens one window. */
const opening = new Set<string>();

export function openComposer(request: ComposeRequest): void {
  const key = JSON.stringify(request);
  const existing =
    request.mode === 'draft' && openDrafts.value.find(({ sync }) => sync.state.version?.id === request.emailId);
  if (existing) shownDraft.set(existing);
  if (existing || opening.has(key)) return;
  opening.add(key);
  firstState(request)
    .then(openDraft)
    .finally(() => opening.delete(key))
    .catch((error: unknown) => showToast({ text: explain(error), isError: true }));
}

export function Composers() {
  const shown = useObserved(shownDraft).value;
  useEffect(start, []);
  return (
    <div class="composers">
      {useObserved(openDrafts).value.map((open) => (
        <ComposeWindow key={open.key} open={open} isShown={open === shown} />
      ))}
    </div>
  );
}

function start(): () => void {
  // Loaded now, so that a new message can be started during an outage.
  loadIdentities().catch(console.warn);
  for (const key of backupKeys()) withBackupLock(key, () => restore(key)).catch(console.warn);
  openMailtoLink();
  addEventListener('beforeunload', warnBeforeLeaving);
  beforeLogOut.add(prepareLogOut);
  return () => {
    removeEventListener('beforeunload', warnBeforeLeaving);
    beforeLogOut.delete(prepareLogOut);
  };
}

async function restore(key: string): Promise<void> {
  const state = readBackup(key);
  if (state !== null) await new OpenDraft(key, state).closed.promise;
}

/** The browser passes a link as `#mail?mailto=…` once the page is its handler for mailto:. */
function openMailtoLink(): void {
  const url = new URLSearchParams(location.hash.slice('#mail'.length)).get('mailto');
  if (url === null) return;
  history.replaceState(null, '', '#mail');
  openComposer({ mode: 'mailto', url });
}

function warnBeforeLeaving(event: Event): void {
  if (openDrafts.value.some(({ needsPage }) => needsPage)) event.preventDefault();
}

async function prepareLogOut(): Promise<boolean> {
  await Promise.race([Promise.all(openDrafts.value.map((open) => open.save())), sleep(composeLimits.logoutSaveMs)]);
  // The backups include those of other tabs.
  const isUnsaved =
    openDrafts.value.some((open) => !open.isOnServer) || backupKeys().some((key) => key in localStorage);
  if (isUnsaved && !(await confirmAction(t.unsavedTitle, t.unsavedText, t.logOutAnyway))) return false;
  for (const open of openDrafts.value) open.close();
  for (const key of backupKeys()) removeBackup(key);
  return true;
}
