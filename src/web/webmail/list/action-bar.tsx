/** The buttons and the context menu that act on the selection or on one row. */
import type { IconName } from '../../parts/icon.tsx';
import { t as texts } from '../../parts/texts/list.ts';
import { actionLabels, t } from '../../parts/texts/mail.ts';
import { t as message } from '../../parts/texts/message.ts';
import { openComposer } from '../compose/composer.tsx';
import type { MailAction } from '../contracts.ts';
import { pickLabels } from '../labels/label-dialogs.tsx';
import { type Label, labels } from '../labels/labels.ts';
import { limits } from '../limits.ts';
import { type Command, IconButton, MenuButton, type MenuItem } from '../ui/controls.tsx';
import type { ListController } from './list-controller.ts';
import { type Selection, selectedCount } from './selection.ts';

/** In the order of the buttons. */
export const actionIcons: Readonly<Record<MailAction, IconName>> = {
  notJunk: 'tray',
  archive: 'archive',
  delete: 'trash',
  move: 'move',
  copy: 'copy',
  junk: 'block',
  read: 'mailOpen',
  unread: 'mail',
  flag: 'flag',
  unflag: 'flagOff',
};
const MAIN_BUTTONS = 3;

function hasLabel(controller: ListController, target: Selection, { keyword }: Label): boolean {
  return controller.loadedRows(target).every((emails) => emails.some(({ keywords }) => keywords[keyword]));
}

/** Undefined if the target cannot be labelled. */
export function labelCommand(controller: ListController, target = controller.target): Command | undefined {
  if (!controller.actions.canLabel(controller.loadedRows(target).flat())) return undefined;
  const onClick = (): void =>
    pickLabels(
      labels.value.filter((label) => hasLabel(controller, target, label)),
      (label, isOn) => controller.setLabel(label, isOn, target),
    );
  return { icon: 'label', label: texts.labels, onClick };
}

function commandsFor(controller: ListController, target: Selection): Command[] {
  const actions = (Object.keys(actionIcons) as MailAction[]).filter((action) => controller.can(action, target));
  return actions.map((action) => ({
    icon: actionIcons[action],
    label: actionLabels[action],
    onClick: () => controller.run(action, target),
  }));
}

/** A compact bar has no texts, and a menu for all but the main buttons. */
export function ActionBar({ controller, isCompact = false }: { controller: ListController; isCompact?: boolean }) {
  const commands = commandsFor(controller, controller.target).concat(labelCommand(controller) ?? []);
  return (
    <div class="action-bar">
      {(isCompact ? commands.slice(0, MAIN_BUTTONS) : commands).map((command, index) => (
        <IconButton key={index} {...command} hasText={!isCompact && index < MAIN_BUTTONS} />
      ))}
      {isCompact && <MenuButton label={t.more} items={commands.slice(MAIN_BUTTONS)} />}
    </div>
  );
}

export function rowCommands(controller: ListController, target: Selection): MenuItem[] {
  const { cache, page } = controller.list;
  const [emails] = selectedCount(target, page.total) === 1 ? controller.loadedRows(target) : [];
  const emailId = emails?.findLast(({ keywords }) => !keywords['$draft'])?.id;
  const replies = (emailId === undefined ? [] : (['reply', 'replyAll', 'forward'] as const)).map((mode) => ({
    icon: mode,
    label: message[mode],
    onClick: () => openComposer({ mode, accountId: cache.accountId, emailId: emailId! }),
  }));
  const more = labelCommand(controller, target);
  const first = (more ? labels.value : []).slice(0, limits.labelsInMenu).map((label): MenuItem => {
    const isChecked = hasLabel(controller, target, label);
    const onClick = (): void => controller.setLabel(label, !isChecked, target);
    return { label: label.name, colour: label.colour, role: 'menuitemcheckbox', isChecked, onClick };
  });
  const labelling = more ? [...first, { ...more, label: texts.moreLabels }] : [];
  return [
    ...replies,
    ...commandsFor(controller, target),
    ...labelling.map((item) => ({ ...item, group: texts.labels })),
  ];
}
