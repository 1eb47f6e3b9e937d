/**
 * Plain text for searching: paragraphs that a mail program has broken into lines are in one piece again. What quotes
 * another mail begins each line with `>`, which stands in the middle of a phrase as soon as the phrase is longer than
 * the line; so the marks of a line go when the line before has as many. With `delsp=yes` (RFC 3676 4.2) the blank in
 * front of a soft line break is not the writer's either: programs use it for scripts that write no blanks.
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
