/**
 * Which folder of a mailbox mail from a file belongs into. Programs call the same folders by many names; what was the
 * trash or the sent mail there is so here too.
 */
import { decodeModifiedUtf7, INBOX, normaliseMailboxName } from '../../mail/mailbox-name.ts';
import { isTrash } from '../../store/trash.ts';

const SPECIAL: ReadonlyMap<string, string> = new Map(
  Object.entries({
    Sent: [
      'sent',
      'sent items',
      'sent messages',
      'sent mail',
      'gesendet',
      'gesendete elemente',
      'gesendete objekte',
      'envoyés',
      'éléments envoyés',
      'enviados',
      'elementos enviados',
      'posta inviata',
    ],
    Drafts: ['drafts', 'entwürfe', 'brouillons', 'borradores', 'bozze'],
    Junk: ['junk', 'spam', 'junk mail', 'junk e-mail', 'junk email', 'bulk mail'],
    Archive: ['archive', 'archives', 'archiv'],
  }).flatMap(([folder, names]) => names.map((name) => [name, folder] as const)),
);

/** Mail programs keep them beside mail; they hold none. */
export const COMPANIONS = /^\.|\.(msf|dat|lock|index|cache|log|sqlite|db)$/i;
export const OTHER_FORMATS: readonly (readonly [RegExp, string])[] = [
  [/\.(pst|ost)$/i, 'an Outlook data file: let Outlook copy it to the mailbox, or convert it to mbox with readpst'],
  [/\.msg$/i, 'an Outlook message: save it as .eml'],
  [/\.(zip|gz|tgz|tar|bz2|xz|7z)$/i, 'an archive: unpack it first'],
];
/** By them a Maildir, or a folder of Apple Mail, is known. */
const LAYOUT_NAMES: readonly string[] = ['cur', 'new', 'mbox'];

/** Undefined when no folder can be called so. */
export function folderNameOf(levels: readonly string[]): string | undefined {
  const clean = levels.map((level) => level.trim().replace(/[/\p{Cc}]/gu, '_')).filter((level) => level !== '');
  const [first = INBOX, ...rest] = clean;
  const name = first.normalize('NFC');
  const special = isTrash({ specialUse: null, name }) ? 'Trash' : SPECIAL.get(name.toLowerCase());
  return normaliseMailboxName([special ?? name, ...rest].join('/'));
}

/** Of a Maildir++ folder: `.Work.2019`, in modified UTF-7 or, as some write it, in UTF-8. */
export function maildirLevels(name: string): readonly string[] {
  return (
    name
      .split('.')
      .filter((level) => level !== '')
      // Dovecot writes a dot within a name so, which the standard would not.
      .map((level) => decodeModifiedUtf7(level.replaceAll('&AC4-', '.')) ?? level)
  );
}

/** Without what mail programs add to the name of a file or a folder. */
export function levelOfFile(name: string): string {
  return name.replace(/\.(mbox|mbx|sbd|mbs)$/i, '');
}

/** Whether an mbox file of this name is read as the folder of the same name. */
export function isPlainFileName(name: string): boolean {
  const isOtherKind = COMPANIONS.test(name) || OTHER_FORMATS.some(([pattern]) => pattern.test(name));
  return !isOtherKind && !LAYOUT_NAMES.includes(name) && levelOfFile(name) === name;
}
