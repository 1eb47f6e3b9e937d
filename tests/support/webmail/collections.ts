/** Steps for the calendars and address books of the webmail. */
import assert from 'node:assert/strict';
import type { Page } from 'playwright-core';
import type { ActionName, InputOf, OutputOf } from '../../../src/web/server/self-service/actions.ts';

/** Posts with the page's session, as another of the user's devices would. */
export async function post(page: Page, path: string, data: object | string) {
  const token = await page.evaluate<string>("localStorage.getItem('holdfast-own-session')");
  const headers = { authorization: `Bearer ${token}` };
  const response = await page.request.post(new URL(path, page.url()).href, { headers, data });
  assert.ok(response.ok(), await response.text());
  return await response.json();
}

export function callAction<N extends ActionName>(page: Page, name: N, input: InputOf<N>): Promise<OutputOf<N>> {
  return post(page, `/my/${name}`, input);
}

/** In the menu of a calendar or an address book. Its button shows only while the pointer is on the row. */
export async function chooseCommand(page: Page, collection: string, command: string): Promise<void> {
  const row = page.locator('.folder', { has: page.getByText(collection, { exact: true }) });
  await row.hover();
  await row.locator('[aria-haspopup=menu]').click();
  await page.getByRole('menuitem', { name: command }).click();
}
