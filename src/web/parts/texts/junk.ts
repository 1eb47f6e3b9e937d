/** Texts that say why a message is in Junk, and those of the user's spam quarantine. */
import { defineTexts, formatNumber } from './catalogue.ts';

export const causeTexts = defineTexts({
  virus: ['It has a virus. Do not open its attachments.', 'Sie enthält einen Virus. Öffnen Sie ihre Anhänge nicht.'],
  dmarc: [
    'It has not passed the check of its sender (DMARC), and may be forged.',
    'Sie hat die Prüfung ihres Absenders (DMARC) nicht bestanden und könnte gefälscht sein.',
  ],
  'transport-rule': [
    'A transport rule of your organisation has marked it as suspicious.',
    'Eine Transportregel Ihrer Organisation hat sie als verdächtig eingestuft.',
  ],
  'domain-block-list': ['Your organisation has blocked the sender.', 'Ihre Organisation hat den Absender blockiert.'],
  'user-block-list': [
    'The sender was on this mailbox’s list of blocked senders.',
    'Der Absender war für dieses Postfach blockiert.',
  ],
  'organisation-rule': [
    'A mail rule of your organisation has filed it here.',
    'Eine Regel Ihrer Organisation hat sie hier abgelegt.',
  ],
  'user-rule': ['One of this mailbox’s rules has filed it here.', 'Eine Regel dieses Postfachs hat sie hier abgelegt.'],
  filter: ['The spam filter takes it for spam.', 'Der Spamfilter hält sie für Spam.'],
});

export const signTexts = defineTexts({
  learned: ['It resembles mail that was marked as spam', 'Sie ähnelt Nachrichten, die als Spam markiert wurden'],
  known: ['It matches known spam', 'Sie stimmt mit bekanntem Spam überein'],
  phishing: ['A link looks like phishing', 'Ein Link sieht nach Phishing aus'],
  listedLink: ['It names a domain that is known for spam', 'Sie nennt eine Domain, die für Spam bekannt ist'],
  listedServer: [
    'It came through a server that is known for spam',
    'Sie kam über einen Server, der für Spam bekannt ist',
  ],
  unnamedServer: ['The sending server has no proper name', 'Der sendende Server hat keinen gültigen Namen'],
  unverified: [
    'The sender’s domain does not confirm that it has sent the message',
    'Die Domain des Absenders bestätigt nicht, dass sie die Nachricht gesendet hat',
  ],
  disguised: [
    'The sender’s name or addresses do not fit together',
    'Name oder Adressen des Absenders passen nicht zusammen',
  ],
  attachment: ['An attachment looks risky', 'Ein Anhang wirkt gefährlich'],
  subject: ['The subject is missing or looks like spam', 'Der Betreff fehlt oder sieht nach Spam aus'],
  hidden: ['It has hidden or disguised text', 'Sie enthält versteckten oder verschleierten Text'],
  littleText: ['It has little besides links or pictures', 'Sie besteht fast nur aus Links oder Bildern'],
  header: ['Its header is incomplete or faulty', 'Ihre Kopfzeilen sind unvollständig oder fehlerhaft'],
  other: ['Other checks have matched', 'Weitere Prüfungen haben angeschlagen'],
});

export const t = defineTexts({
  whyJunk: ['Why this message is in Junk', 'Warum diese Nachricht im Spam-Ordner liegt'],
  noReason: [
    'The server has recorded no reason. A person or a mail app may have moved it here.',
    'Der Server hat keinen Grund vermerkt. Möglicherweise hat eine Person oder ein Mailprogramm sie hierher verschoben.',
  ],
  scored: [
    (score: number) => `The spam filter has given it ${formatNumber(score)} points.`,
    (score: number) => `Der Spamfilter hat ihr ${formatNumber(score)} Punkte gegeben.`,
  ],
  threshold: [
    (score: number) => `Spam begins at ${formatNumber(score)}.`,
    (score: number) => `Ab ${formatNumber(score)} gilt eine Nachricht als Spam.`,
  ],
  forced: [
    'A rule of the spam filter makes it spam, although its score is low.',
    'Eine Regel des Spamfilters stuft sie trotz niedriger Punktzahl als Spam ein.',
  ],

  quarantine: ['Quarantine', 'Quarantäne'],
  about: [
    'Spam that the server has held back from your mailbox. Release only mail that you trust.',
    'Spam, den der Server von Ihrem Postfach ferngehalten hat. Geben Sie nur Nachrichten frei, denen Sie vertrauen.',
  ],
  notListed: [
    'Not listed: mail to groups and shared mailboxes, and mail that is held for a virus, a forged sender or a rule. Your administrator can find it.',
    'Nicht aufgeführt sind Nachrichten an Gruppen und gemeinsame Postfächer sowie solche, die wegen eines Virus, eines gefälschten Absenders oder einer Regel zurückgehalten werden. Ihr Administrator kann sie finden.',
  ],
  moreSpam: ['More spam may be held in your quarantine', 'Weiterer Spam kann in Ihrer Quarantäne liegen'],
  notInUse: [
    'Your organisation does not use a quarantine. Spam goes to your Junk folder.',
    'Ihre Organisation verwendet keine Quarantäne. Spam landet in Ihrem Spam-Ordner.',
  ],
  nothingHeld: ['No spam is held for you.', 'Für Sie wird kein Spam zurückgehalten.'],
  noMatch: ['No held message matches.', 'Keine zurückgehaltene Nachricht passt dazu.'],
  searchHint: ['Sender or subject', 'Absender oder Betreff'],
  incomplete: [
    'A part of the server does not respond, so messages may be missing from this list.',
    'Ein Teil des Servers antwortet nicht. In dieser Liste können deshalb Nachrichten fehlen.',
  ],
  onlyNewest: [
    (count: number) =>
      `These are the newest ${formatNumber(count)}. Search for a sender or subject to find older ones.`,
    (count: number) =>
      `Dies sind die neuesten ${formatNumber(count)}. Ältere finden Sie mit einer Suche nach Absender oder Betreff.`,
  ],
  keptUntil: [(time: string) => `Kept until ${time}.`, (time: string) => `Wird bis ${time} aufbewahrt.`],
  details: ['Reason and text', 'Grund und Text'],
  attachments: ['Attachments:', 'Anhänge:'],
  release: ['Release', 'Freigeben'],
  released: [
    (subject: string) => `“${subject}” was released, and is on its way to your mailbox.`,
    (subject: string) => `„${subject}“ wurde freigegeben und ist auf dem Weg in Ihr Postfach.`,
  ],
});
