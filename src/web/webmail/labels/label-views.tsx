/** The labels in the sidebar and on messages. */
import { Icon } from '../../parts/icon.tsx';
import { t } from '../../parts/texts/list.ts';
import { t as mail } from '../../parts/texts/mail.ts';
import { useObserved } from '../client/observable.ts';
import type { EmailState } from '../client/patches.ts';
import { type Command, IconButton, MenuButton } from '../ui/controls.tsx';
import { type Route, routeUrl } from '../ui/routes.ts';
import { showError } from '../ui/toasts.tsx';
import { deleteLabel, editLabel } from './label-dialogs.tsx';
import { type Label, labels } from './labels.ts';

export function LabelChips({ emails, most = Infinity }: { emails: readonly EmailState[]; most?: number }) {
  const own = useObserved(labels).value.filter(({ keyword }) => emails.some(({ keywords }) => keywords[keyword]));
  return (
    <>
      {own.slice(0, most).map(({ keyword, name, colour }) => (
        <bdi key={keyword} class="label-chip" style={{ '--colour': colour }} title={name}>
          {name}
        </bdi>
      ))}
      {own.length > most && <span class="row-tag">+{own.length - most}</span>}
    </>
  );
}

function commandsOf(label: Label): Command[] {
  return [
    { icon: 'edit', label: t.editLabel, onClick: () => void editLabel(label) },
    { icon: 'close', label: t.deleteLabel, onClick: () => void deleteLabel(label).catch(showError) },
  ];
}

/** A label lists the messages of the account that is open. */
export function LabelList({ route, onOpen }: { route: Route; onOpen: () => void }) {
  return (
    <div>
      <div class="account-head">
        <span>{t.labels}</span>
        <IconButton icon="plus" label={t.newLabel} onClick={() => void editLabel()} />
      </div>
      <ul aria-label={t.labels}>
        {useObserved(labels).value.map((label) => (
          <li key={label.keyword} class="folder label-entry" style={{ '--depth': 0, '--colour': label.colour }}>
            <a
              href={routeUrl({ account: route.account, label: label.keyword })}
              aria-current={route.label === label.keyword && !route.search ? 'page' : undefined}
              onClick={onOpen}
            >
              <Icon name="label" /> <span>{label.name}</span>
            </a>
            <MenuButton label={mail.optionsOf(label.name)} items={commandsOf(label)} />
          </li>
        ))}
      </ul>
    </div>
  );
}
