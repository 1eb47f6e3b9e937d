/** Runs a walk on a small laptop and on a phone, each with its own user. */
import type { Page } from 'playwright-core';
import { checkView, LAPTOP, PHONE, withWebmail } from './walk.ts';

export interface Device {
  readonly page: Page;
  readonly user: string;
  /** Another mailbox, which only this device's walk writes to. */
  readonly other: string;
  readonly isPhone: boolean;
  /** `checkView`, with the device in the screenshot's name. */
  readonly check: (name: string) => Promise<void>;
  /** Opens the conversation from the list, and waits for its content. */
  readonly open: (subject: string) => Promise<void>;
}

const DEVICES = [
  ['laptop', 'user1@example.test', 'user2@example.test', { viewport: LAPTOP }],
  ['touch', 'user3@example.test', 'user4@example.test', { viewport: PHONE, isMobile: true, hasTouch: true }],
] as const;

/** A phone hides the sidebar behind the header's first button. */
export async function showSidebar(page: Page): Promise<void> {
  await page.locator('.top-bar').waitFor();
  const button = page.locator('[data-drawer=false] .top-bar > button').first();
  if (page.viewportSize()?.width === PHONE.width && (await button.count()) > 0) await button.click();
}

export async function onBothDevices(blank: Page, steps: (device: Device) => Promise<void>): Promise<void> {
  for (const [name, user, other, options] of DEVICES) {
    const isPhone = 'isMobile' in options;
    const walk = async (page: Page): Promise<void> => {
      await page.addInitScript("window === top && localStorage.setItem('holdfast-undo-send-seconds', '0')");
      const open = async (subject: string): Promise<void> => {
        if (isPhone && page.url().includes('thread=')) await page.locator('.reader-pane .pane-bar > button').click();
        await page.locator('.list-pane a', { hasText: subject }).first().click();
        await page.getByRole('heading', { name: subject, level: 2 }).waitFor();
        await page.locator('.letter-details dl').last().waitFor({ state: 'attached' });
      };
      await steps({ page, user, other, isPhone, open, check: (view) => checkView(page, `${name}-${view}`) });
    };
    await withWebmail(blank.context().browser()!, walk, options);
  }
}
