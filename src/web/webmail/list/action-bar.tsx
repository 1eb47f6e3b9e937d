/** The buttons that act on the selection or the open conversation. */
import type { IconName } from '../../parts/icon.tsx';
import { actionLabels, t } from '../../parts/texts/mail.ts';
import type { MailAction } from '../contracts.ts';
import { IconButton, MenuButton } from '../ui/controls.tsx';
import type { ListController } from './list-controller.ts';

/** In the order of the buttons. */
export const actionIcons: Readonly<Record<MailAction, IconName>> = {
  notJunk: 'tray',
  archive: 'archive',
  delete: 'trash',
  move: 'move',
  junk: 'block',
  read: 'mailOpen',
  unread: 'mail',
  flag: 'flag',
  unflag: 'flagOff',
};
const MAIN_BUTTONS = 3;

/** A compact bar has no texts, and a menu for all but the main buttons. */
export function ActionBar({ controller, isCompact = false }: { controller: ListController; isCompact?: boolean }) {
  const { target } = controller;
  const commands = (Object.keys(actionIcons) as MailAction[])
    .filter((action) => controller.can(action, target))
    .map((action) => ({
      icon: actionIcons[action],
      label: actionLabels[action],
      onClick: () => controller.run(action),
    }));
  return (
    <div class="action-bar">
      {(isCompact ? commands.slice(0, MAIN_BUTTONS) : commands).map((command, index) => (
        <IconButton key={index} {...command} hasText={!isCompact && index < MAIN_BUTTONS} />
      ))}
      {isCompact && <MenuButton label={t.more} items={commands.slice(MAIN_BUTTONS)} />}
    </div>
  );
}
