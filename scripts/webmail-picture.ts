/** `node scripts/webmail-picture.ts`: regenerates the webmail's pictures in docs/images from invented data. */
import { join } from 'node:path';
import { openBrowser } from '../tests/support/console-page.ts';
import { Demo } from '../tests/support/demo.ts';
import { fillWeek, useBerlin } from '../tests/support/webmail/sample-events.ts';
import { fillMailbox } from '../tests/support/webmail/sample-mail.ts';
import { logIn, withWebmail } from '../tests/support/webmail/walk.ts';
import { projectRoot } from './source-tree.ts';

await using browser = await openBrowser();
const demo = await Demo.start({ users: 1, takeover: 'long' });
try {
  await fillMailbox(demo);
  await withWebmail(browser, async (page) => {
    await page.setViewportSize({ width: 1_400, height: 744 });
    await logIn(page, demo);
    await page.getByRole('link', { name: 'Office move' }).click();
    await page.frameLocator('.reader-body iframe').getByText('Best wishes').waitFor();
    await page.getByRole('link', { name: 'Inbox, 2 unread' }).waitFor();
    await page.mouse.move(0, 0);
    await page.screenshot({ path: join(projectRoot, 'docs/images/webmail.png'), caret: 'initial' });
    await useBerlin(page);
    await fillWeek(page, '2027-03-15');
    await page.evaluate("location.hash = '#calendar?view=week&date=2027-03-15'");
    await page.reload();
    await page.getByText('Trade fair').waitFor();
    await page.screenshot({ path: join(projectRoot, 'docs/images/webmail-calendar.png'), caret: 'initial' });
  });
} finally {
  await demo.stop();
}
