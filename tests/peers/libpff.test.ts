/**
 * libpff and Holdfast find the same items and attachments in PST and OST files: in those of our test writer, and in the
 * real ones below HOLDFAST_OUTLOOK_SAMPLES, which belong to other projects and so are not in the repository.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { globSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { after, test } from 'node:test';
import PostalMime from 'postal-mime';
import { hasProgram } from '../../scripts/peers.ts';
import { sha256 } from '../../src/base/checksum.ts';
import { type OutlookItem, subjectOf } from '../../src/mail/outlook/item.ts';
import { mimeMessageOf } from '../../src/mail/outlook/mime/message.ts';
import { bitmapIn } from '../../src/mail/outlook/mime/ole-picture.ts';
import { conversionWith } from '../../src/mail/outlook/testing/items.ts';
import { nodeTypes, openFile, PstFile } from '../../src/transfer/pst/pst-file.ts';
import { writePst } from '../../src/transfer/pst/testing/pst-writer.ts';
import { FORMATS, intricateNote, noise, note } from '../../src/transfer/pst/testing/sample-items.ts';

const skip = !hasProgram('pffexport') && 'libpff is missing: run "npm run peers"';
const samples = process.env['HOLDFAST_OUTLOOK_SAMPLES'];
const scratch = mkdtempSync(join(tmpdir(), 'holdfast-libpff-'));
after(() => rmSync(scratch, { recursive: true }));

/** A search folder lists the items of other folders. pffexport leaves out the attachments of meeting mails. */
const LIST_ITEMS = `
import hashlib, json, pypff, sys
items, hashes = [], []
def value(item, tag):
    return next((entry.data for entry in item.record_sets[0].entries if entry.entry_type == tag), b"")
def walk(folder):
    for item in folder.sub_messages if folder.identifier & 31 == 2 else []:
        items.append([folder.identifier, item.identifier, item.subject or ""])
        if value(item, 0x1A).replace(b"\\0", b"").startswith(b"IPM.Schedule.Meeting"):
            files = [each for each in item.attachments if value(each, 0x3705)[0] == 1]
            hashes.extend(hashlib.sha256(each.read_buffer(each.size)).hexdigest() for each in files)
    for below in folder.sub_folders: walk(below)
walk(pypff.open(sys.argv[1]).root_folder)
print(json.dumps({"items": sorted(items), "hashes": hashes}))`;

const hashOf = (bytes: Uint8Array): string => sha256(bytes).toString('hex');

function theirs(path: string): { items: unknown[][]; hashes: string[] } {
  const { items, hashes } = JSON.parse(
    execFileSync('/usr/bin/python3', ['-c', LIST_ITEMS, path], { encoding: 'utf8' }),
  );
  const target = join(scratch, basename(path));
  execFileSync('pffexport', ['-q', '-t', target, path], { stdio: 'ignore' });
  const files = globSync(`${target}.export/**/Attachments/*`, { withFileTypes: true }).filter((each) => each.isFile());
  const exported = files.map(({ parentPath, name }) => hashOf(readFileSync(join(parentPath, name))));
  return { items, hashes: exported.concat(hashes).sort() };
}

function filesOf(item: OutlookItem, unwrap = (file: Buffer) => file): string[] {
  return item.attachments().flatMap((attachment) => {
    const [inner, content] = [attachment.item(), attachment.content()];
    return inner === undefined ? (content === undefined ? [] : hashOf(unwrap(content))) : filesOf(inner, unwrap);
  });
}

async function filesInMime(message: Uint8Array): Promise<string[]> {
  // postal-mime changes the line ends of calendar parts.
  const text = Buffer.from(message)
    .toString('latin1')
    .replace(/^Content-Type: (?:text\/calendar|application\/ics)/gm, 'Content-Type: text/x-ics');
  const { attachments } = await PostalMime.parse(Buffer.from(text, 'latin1'), { rfc822Attachments: true });
  const found = attachments.map(async ({ mimeType, content }) => {
    const bytes = new Uint8Array(content as ArrayBuffer);
    return [hashOf(bytes), ...(mimeType === 'message/rfc822' ? await filesInMime(bytes) : [])];
  });
  return (await Promise.all(found)).flat();
}

/** Returns the numbers of items and attachments. */
async function compare(path: string): Promise<[number, number]> {
  using file = openFile(path);
  const pst = new PstFile(file);
  const nodes = [...pst.database.nodes()].filter(({ id }) => (id & 0x1f) === nodeTypes.item);
  const items = nodes
    .toSorted((one, other) => one.parent - other.parent)
    .map(({ parent, id }) => [parent, id, subjectOf(pst.item(id).properties)]);
  const hashes = nodes.flatMap(({ id }) => filesOf(pst.item(id))).sort();
  const expected = theirs(path);
  // libpff reads the subjects of an ANSI file as Windows-1252, whatever their code page is.
  const compared = (all: unknown[][]) =>
    all.map((each) => (pst.database.header.layout.idBytes === 4 ? each.slice(0, 2) : each));
  assert.deepEqual([compared(items), hashes], [compared(expected.items), expected.hashes], path);
  for (const { id } of nodes) {
    const inMime = await filesInMime(mimeMessageOf(pst.item(id), conversionWith()));
    // Rich text shows the picture of an OLE object in place of the object.
    const missing = filesOf(pst.item(id), (file) => bitmapIn(file) ?? file).filter((hash) => !inMime.includes(hash));
    assert.deepEqual(missing, [], `${path}: ${subjectOf(pst.item(id).properties)}`);
  }
  return [items.length, hashes.length];
}

test('libpff: files of our writer in each variant and encoding: the same items and attachments', { skip }, async () => {
  const file = { values: { 14087: 'large.bin' }, content: Buffer.from(noise(150_000).toString('hex')) };
  const many = Array.from({ length: 150 }, (_, index) => note(`Grüße ${index}`));
  const folders = [
    {
      name: 'Inbox',
      items: many,
      folders: [{ name: 'Below', items: [intricateNote(0.02), note('large', {}, { attachments: [file] })] }],
    },
  ];
  for (const [name, format] of Object.entries(FORMATS)) {
    const path = join(scratch, `${name}.pst`);
    writePst(path, folders, format);
    assert.deepEqual(await compare(path), [152, 10], name);
  }
});

test("libpff: Outlook's own files: the same items and attachments", {
  skip: skip || (samples === undefined && 'HOLDFAST_OUTLOOK_SAMPLES is not set'),
}, async (t) => {
  const paths = globSync(`${samples}/**/*.{pst,ost}`);
  assert.notEqual(paths.length, 0);
  for (const path of paths) t.diagnostic(`${basename(path)}: ${(await compare(path)).join(' items, ')} attachments`);
});
