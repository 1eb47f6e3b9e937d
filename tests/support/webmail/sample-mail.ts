/** Fills a mailbox over IMAP, by default with a few days of invented office mail. */
import { readFileSync } from 'node:fs';
import MailComposer from 'nodemailer/lib/mail-composer';
import type { Demo } from '../demo.ts';
import { ImapClient } from '../imap-client.ts';
import { USER } from './walk.ts';

/** Nodemailer's message fields, or its `raw`. The default is an unread message that has just reached the inbox. */
export type SampleMail = NonNullable<ConstructorParameters<typeof MailComposer>[0]> & {
  readonly folder?: string;
  readonly flags?: string;
  readonly hoursAgo?: number;
};

export const PICTURE = readFileSync(new URL('../../../docs/images/console-plots.png', import.meta.url));

const [MARA, JONAS] = ['Mara Lindqvist <mara@nordlicht.test>', 'Jonas Müller <jonas@example.test>'];
const SEEN = '\\Seen';

export const officeMove: readonly SampleMail[] = [
  {
    from: MARA,
    subject: 'Office move in March',
    messageId: '<move-1@nordlicht.test>',
    text: 'Hello,\n\nWe have signed the lease for the harbour office. Which weekend suits you for the move?\n\nMara',
    flags: SEEN,
    hoursAgo: 28,
  },
  {
    from: JONAS,
    subject: 'Re: Office move in March',
    messageId: '<move-2@example.test>',
    references: '<move-1@nordlicht.test>',
    text: 'The second weekend works for us. The checklist is at https://wiki.example.test/move.\n\nJonas\n\nMara wrote:\n> Hello,\n>\n> We have signed the lease for the harbour office.\n> Which weekend suits you for the move?\n>\n> Mara',
    flags: SEEN,
    hoursAgo: 26,
  },
  {
    from: MARA,
    cc: JONAS,
    subject: 'Re: Office move in March',
    references: '<move-1@nordlicht.test> <move-2@example.test>',
    html: '<p>Hello both,</p><p>The movers have confirmed <b>13 and 14 March</b>. Here is the plan:</p><ul><li>Friday: everyone packs their own desk</li><li>Saturday: furniture and the first server</li><li>Sunday: the second server, once the first is back</li></ul><p>The floor plan and the budget are attached. Could you check them by Thursday?</p><p>Best wishes,<br>Mara</p><blockquote type="cite">The second weekend works for us.</blockquote>',
    attachments: [
      { filename: 'Floor plan.pdf', content: '%PDF-1.4\n'.padEnd(84_000) },
      { filename: 'Budget.csv', content: 'item,euros\nmovers,4200\n' },
    ],
    hoursAgo: 0.3,
  },
];

export const newsletter: SampleMail = {
  from: 'Harbour Weekly <news@harbour.test>',
  subject: 'Your week at the harbour',
  html: '<body bgcolor="#eef2f6"><table width="600" align="center" bgcolor="#ffffff" cellpadding="24"><tr><td style="background:#10405e;color:#fff;font-size:24px">Harbour Weekly</td></tr><tr><td><p>The new ferry timetable starts on Monday.</p><img src="cid:chart" width="552" alt="Chart"><p><a href="https://harbour.test/ferries">Read more</a></p><img src="https://harbour.test/pixel.gif" width="1" height="1" alt=""></td></tr></table></body>',
  attachments: [{ filename: 'chart.png', content: PICTURE, cid: 'chart' }],
  hoursAgo: 3,
};

const notes = [
  ['Priya Nair <priya@example.test>', 'Lunch on Friday?', 'The new place by the bridge has a table at noon.', ''],
  ['Tom Okafor <tom@okafor.test>', 'Contract renewal', 'I have marked two changes in section 4.', `${SEEN} \\Flagged`],
  ['Paper & Co <billing@paper.test>', 'Invoice 2041', 'Your invoice is due in 30 days.', SEEN],
  [JONAS, 'Grüße aus München', 'Die Messe läuft gut. Am Montag bin ich zurück.', `${SEEN} \\Answered`],
  ['Elena Rossi <elena@example.test>', 'Notes from the design review', 'We agreed on the second draft.', SEEN],
  ['Coast Rail <tickets@rail.test>', 'Your ticket to Hamburg', 'Coach 7, seat 42. Have a good journey.', SEEN],
] as const;

/** The inbox gets ten messages in eight conversations, of which three are unread. */
const officeMail: readonly SampleMail[] = [
  ...notes.map(([from, subject, text, flags], index) => ({ from, subject, text, flags, hoursAgo: 1 + 17 * index })),
  newsletter,
  ...officeMove,
  { from: JONAS, subject: 'Roadmap', text: 'Three releases are planned.', folder: 'Projects', hoursAgo: 200 },
];

export async function fillMailbox(demo: Demo, mails = officeMail, user = USER): Promise<void> {
  const client = await ImapClient.open(demo.description.address, demo.description.ports.imap);
  try {
    await client.login(user, 'demo');
    for (const { folder = 'INBOX', flags = '', hoursAgo = 0, ...fields } of mails) {
      const date = new Date(Date.now() - hoursAgo * 3_600_000);
      const built = await new MailComposer({ from: MARA, to: user, date, ...fields }).compile().build();
      const message = Buffer.from(built.toString('latin1').replace(/\r?\n/g, '\r\n'), 'latin1');
      const [, day, month, year, time] = date.toUTCString().split(' ');
      if (folder !== 'INBOX') await client.command(`CREATE "${folder}"`);
      await client.ok(`APPEND "${folder}" (${flags}) "${day}-${month}-${year} ${time} +0000"`, message);
    }
  } finally {
    client.close();
  }
}
