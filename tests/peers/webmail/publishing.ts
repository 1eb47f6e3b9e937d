/** The owner publishes her calendar, a subscriber without a session reads it, and she renews and ends the link. */
import assert from 'node:assert/strict';
import { eventText } from '../../../src/dav/testing/dav-world.ts';
import { chooseCommand, post } from '../../support/webmail/collections.ts';
import { checkView, logIn, USER, type Walk } from '../../support/webmail/walk.ts';

export const walk: Walk = async (page, demo) => {
  await logIn(page, demo, USER, '#calendar');
  await post(page, '/transfer/import?kind=calendar&name=default', eventText('published', 'SUMMARY:Open day'));
  const section = page.getByRole('region', { name: 'Publish as a link' });
  const press = (name: string) => section.getByRole('button', { name, exact: true }).click();
  const confirm = async (name: string) => {
    await section.getByLabel('Your password').fill('demo');
    await press(name);
  };
  const link = async () => (await section.locator('code').textContent()) ?? '';
  const read = async (url: string) => {
    const response = await page.request.get(url);
    return response.ok() ? await response.text() : String(response.status());
  };
  await chooseCommand(page, 'Calendar', 'Share');
  await confirm('Publish');
  const first = await link();
  assert.match(await read(first), /SUMMARY:Busy/);
  await section.getByLabel('The link shows').selectOption('full');
  await checkView(page, 'publish');
  await confirm('Apply to this link');
  await section.getByText('The link stays the same').waitFor();
  assert.match(await read(first), /SUMMARY:Open day/);

  await page.reload();
  await chooseCommand(page, 'Calendar', 'Share');
  await confirm('Show link');
  assert.equal(await link(), first);
  await press('Renew link');
  await checkView(page, 'publish-renew');
  await confirm('Renew link');
  await section.getByText('The link is new').waitFor();
  const second = await link();
  assert.equal(await read(first), '404');
  assert.match(await read(second), /SUMMARY:Open day/);
  for (const name of ['Stop publishing', 'Cancel', 'Stop publishing', 'Stop publishing']) await press(name);
  await section.getByText('no longer published').waitFor();
  assert.equal(await read(second), '404');
};
