/** Recognises mail that Microsoft's rights management has encrypted (MS-OXORMMS 2.2). Only the tenant has its key. */
import { fileNameOf, leavesOf } from './body-parts.ts';
import { decodeEncodedWords } from './encoding/encoded-word.ts';
import { type Part, parseMessage } from './mime.ts';

/** For the report of an import. */
export const RIGHTS_PROTECTED = 'it is rights-protected, and unreadable once the tenant is closed';
const SUBJECT_CHARACTERS = 200;

/** Whether the message, or one that is attached to it, is protected. */
export function isRightsProtected(bytes: Buffer): boolean {
  if (!bytes.includes('rpmsg') && !bytes.includes('RPMSG')) return false;
  const isProtected = (root: Part): boolean =>
    /^Content-Class:\s*(?:rpmsg\.|IPM\.Note\.rpmsg)/im.test(
      bytes.toString('latin1', root.headerStart, root.headerEnd),
    ) ||
    leavesOf(root).some((part) =>
      part.message
        ? isProtected(part.message.root)
        : part.subtype.includes('rpmsg') || /\.rpmsg$/i.test(fileNameOf(part, () => undefined) ?? ''),
    );
  return isProtected(parseMessage(bytes).root);
}

/** The remark on a protected message, with its subject. Undefined for any other. */
export function protectionRemark(bytes: Buffer): string | undefined {
  if (!isRightsProtected(bytes)) return undefined;
  const subject = decodeEncodedWords(parseMessage(bytes).envelope.subject ?? '').slice(0, SUBJECT_CHARACTERS);
  return `${RIGHTS_PROTECTED}: "${subject.toWellFormed().replace(/\p{Cc}+/gu, ' ')}"`;
}
