/** A PST file that the last release has imported, imported again after the upgrade. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { CONTRACT, compoundFile, compressedRtf } from '../../src/mail/outlook/testing/rtf.ts';
import { writePst } from '../../src/transfer/pst/testing/pst-writer.ts';
import { note } from '../../src/transfer/pst/testing/sample-items.ts';
import { Demo, HUB, NODES } from '../support/demo.ts';
import { LAST_RELEASE, releasedProgram, skipWithout } from '../support/released-program.ts';

const [PLAIN, RTF, AUTHOR] = [0x1000, 0x1009, 0x0065];
const rich = (subject: string, rtf: string, rest = {}) =>
  note(subject, { [PLAIN]: undefined, [RTF]: compressedRtf(rtf) }, rest);

test(
  'Outlook import: over one of the last release: rich text is not stored twice',
  skipWithout(LAST_RELEASE),
  async (t) => {
    const demo = await Demo.start({ program: releasedProgram(t, LAST_RELEASE), users: 1, takeover: 'long' });
    t.after(() => demo.stop());
    await demo.waitUntilHealthy();
    const object = { values: { 14085: 6 }, content: compoundFile(Buffer.from('BMchart')) };
    const items = [
      note('plain'),
      rich('formatted', CONTRACT),
      rich('formatted', CONTRACT),
      note('with plain text, from an unknown user', { [RTF]: compressedRtf(CONTRACT), [AUTHOR]: '/o=Firm/cn=bo' }),
      rich('revised', String.raw`{\rtf1 a{\deleted b}{\v c}}`),
      rich('with an object', CONTRACT.replace('Chairs', '\\objattph '), { attachments: [object] }),
      note('forwarded', {}, { attachments: [{ item: rich('inner', CONTRACT) }] }),
    ];
    const From = join(demo.folder, 'mail.pst');
    const run = () => demo.cmdlet('Import-Mailbox', { Identity: demo.description.users[0]?.address, From });
    writePst(From, [{ name: 'Inbox', items }]);
    assert.partialDeepStrictEqual(await run(), [{ Imported: 7 }]);
    for (const host of [...NODES, HUB]) {
      await demo.stopHost(host);
      await demo.startHost(host);
      await demo.waitUntilHealthy();
    }
    writePst(From, [
      { name: 'Inbox', items: [...items.slice(2), rich('new', CONTRACT)] },
      { name: 'Moved', items: items.slice(0, 2) },
    ]);
    assert.partialDeepStrictEqual(await run(), [{ Imported: 1, AlreadyThere: 7 }]);
    assert.partialDeepStrictEqual(await run(), [{ Imported: 0, AlreadyThere: 8 }]);
  },
);
