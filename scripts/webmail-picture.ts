/** `node scripts/webmail-picture.ts`: regenerates docs/images/webmail.png from a demo cluster with invented mail. */
import { join } from 'node:path';
import { openBrowser } from '../tests/support/console-page.ts';
import { Demo } from '../tests/support/demo.ts';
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
  });
} finally {
  await demo.stop();
}
