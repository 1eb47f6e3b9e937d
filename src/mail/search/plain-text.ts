/**
 * Rejoins wrapped paragraphs of plain text for searching. Quote marks (`>`) would interrupt a phrase that spans lines,
 * so a line loses its marks if the previous line has as many. With `delsp=yes` (RFC 3676 4.2) the space before a soft
 * line break is removed too: mail programs add it in scripts that have no spaces.
 */

const LINE_END = /( ?)\r?\n((?:> ?)*)( ?)/g;

export function plainText(text: string, isDelSp: boolean): string {
  if (!isDelSp && !text.includes('\n>')) return text;
  let depthBefore = depthOf(/^(?:> ?)*/.exec(text)?.[0] ?? '');
  return text.replace(LINE_END, (lineEnd: string, blank: string, marks: string) => {
    const depth = depthOf(marks);
    const isSame = depth === depthBefore;
    depthBefore = depth;
    if (!isSame) return lineEnd;
    return isDelSp && blank !== '' ? '' : '\n';
  });
}

function depthOf(marks: string): number {
  return marks.replaceAll(' ', '').length;
}
