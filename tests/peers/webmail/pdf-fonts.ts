/** PDFs whose fonts need Adobe's CMaps. */
import assert from 'node:assert/strict';
import { fillMailbox } from '../../support/webmail/sample-mail.ts';
import { logIn, type Walk } from '../../support/webmail/walk.ts';

/** Its font is not embedded, and the text is in Shift JIS. The viewer rebuilds the missing table of offsets. */
const ENCODED = `%PDF-1.4
1 0 obj <</Type/Catalog/Pages 2 0 R>> endobj
2 0 obj <</Type/Pages/Kids[3 0 R]/Count 1>> endobj
3 0 obj <</Type/Page/Parent 2 0 R/MediaBox[0 0 300 100]/Contents 4 0 R/Resources<</Font<</F 5 0 R>>>>>> endobj
4 0 obj <</Length 38>> stream
BT /F 40 Tf 20 40 Td <93fa967b> Tj ET
endstream endobj
5 0 obj <</Type/Font/Subtype/Type0/BaseFont/MS-Gothic/Encoding/90ms-RKSJ-H/DescendantFonts[6 0 R]>> endobj
6 0 obj <</Type/Font/Subtype/CIDFontType2/BaseFont/MS-Gothic/FontDescriptor<</FontName/MS-Gothic/Flags 4>>
/CIDSystemInfo<</Registry(Adobe)/Ordering(Japan1)/Supplement 2>>>> endobj
trailer <</Root 1 0 R>>`;

export const walk: Walk = async (page, demo) => {
  await page.setContent('<h1 style="font: 80px sans-serif">Invoice 4711</h1>');
  const usual = (await page.pdf()).toString('latin1');
  // Each replacement keeps its length, so that the offsets still hold.
  const embedded = (ordering: string): string =>
    usual
      .replaceAll('(Identity)', `(${ordering})`.padStart('(Identity)'.length))
      .replace(/\/ToUnicode \d+ 0 R/g, ({ length }) => ' '.repeat(length));
  assert.match(embedded('GB1'), /\/Ordering +\(GB1\)/);
  const orderings = ['Japan1', 'GB1', 'CNS1', 'Korea1'];
  const files = [...orderings.map((each) => [each, embedded(each)] as const), ['Encoded', ENCODED] as const];
  const attachments = files.map(([name, text]) => ({ filename: `${name}.pdf`, content: Buffer.from(text, 'latin1') }));
  await fillMailbox(demo, [{ subject: 'Bills', text: 'Enclosed', attachments }]);
  await logIn(page, demo);
  await page.locator('.rows').getByRole('link', { name: 'Bills' }).click();
  const viewer = page.frameLocator('dialog iframe');
  const isInked = `document.querySelector('canvas').getContext('2d').getImageData(0, 0, 500, 500).data.includes(0)`;
  for (const [name] of files) {
    await page.getByRole('button', { name: new RegExp(`^${name}`) }).click();
    await viewer.locator('.sheet canvas').waitFor();
    if (name === 'Encoded') await viewer.getByText('日本').waitFor();
    else assert.equal(await page.frame({ url: /frame\/pdf/ })?.evaluate(isInked), true, name);
    await page.keyboard.press('Escape');
  }
};
