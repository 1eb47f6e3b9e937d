/** A search finds words inside attachments, and tells which it could not read. */
import assert from 'node:assert/strict';
import { JAPANESE_PDF, sample } from '../../../src/integrations/documents/testing/documents.ts';
import { waitFor } from '../../support/wait.ts';
import { fillMailbox } from '../../support/webmail/sample-mail.ts';
import { checkView, logIn, type Walk } from '../../support/webmail/walk.ts';

export const walk: Walk = async (page, demo) => {
  const files = ['letter.docx', 'letter.pdf', 'sheet.xlsx', 'locked.docx'].map((filename) => ({
    filename,
    content: sample(filename),
  }));
  files.push({ filename: 'tokyo.pdf', content: JAPANESE_PDF });
  await fillMailbox(
    demo,
    files.map((file) => ({ subject: `About ${file.filename}`, text: 'Enclosed', attachments: [file] })),
  );
  await logIn(page, demo);
  const find = async (text: string, count: string): Promise<void> => {
    await page.getByRole('searchbox').fill(text);
    await page.keyboard.press('Enter');
    await waitFor(`${text} is found`, async () => {
      const again = page.getByRole('button', { name: 'Search again' });
      if (await again.isVisible()) await again.dispatchEvent('click');
      else if (await page.getByText(count, { exact: true }).isVisible()) return true;
      return undefined;
    });
  };
  await find('"agreed for falcon"', '3 conversations');
  await page.getByText('One message has an attachment that cannot be searched').waitFor();
  await checkView(page, 'attachment-search');
  await find('日本', '1 conversation');
  await page.locator('.rows').getByRole('link', { name: 'About tokyo.pdf' }).waitFor();

  // The state during a backlog, which a cluster with five messages does not keep.
  await page.route('**/jmap/api', async (route) => {
    if (!route.request().postData()?.includes('"Email/query"')) return await route.fallback();
    const response = await route.fetch();
    await route.fulfill({ response, body: (await response.text()).replace('"pending":0', '"pending":1200') });
  });
  await page.getByRole('searchbox').fill('eagle');
  await page.keyboard.press('Enter');
  await page.getByText('the attachments of 1,200 messages are still being read').waitFor();
  await checkView(page, 'attachment-search-pending');
  await page.unrouteAll();
  await page.getByRole('button', { name: 'Search again' }).click();
  await page.getByText('still being read').waitFor({ state: 'detached' });
  const rows = await demo.cmdlet('Search-Mailbox', { Identity: 'user1@example.test', Text: 'falcon OR 日本' });
  assert.partialDeepStrictEqual(rows, [{ ResultItemsCount: 4, Unsearchable: 1, Success: false }]);
};
