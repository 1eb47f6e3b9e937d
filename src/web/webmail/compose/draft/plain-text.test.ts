import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { parseDocument } from 'htmlparser2';
import { breakInQuote, replaceTextSignature, type TextNode, textToHtml, toPlainText } from './plain-text.ts';

function toNode(node: ReturnType<typeof parseDocument>['children'][number]): TextNode {
  return {
    nodeName: 'name' in node ? node.name.toUpperCase() : '#text',
    nodeValue: 'data' in node ? node.data : null,
    childNodes: 'children' in node ? node.children.map(toNode) : [],
    getAttribute: (name) => ('attribs' in node ? (node.attribs[name] ?? null) : null),
  };
}

const textOf = (html: string) => toPlainText(toNode(parseDocument(html)));

test('text alternative: lists, links, quotes and tables: keep their meaning', () => {
  const html = `<div>See <a href="https://a.test/x">this</a> and <a href="https://a.test/">a.test</a><br></div>
    <ol><li>one<br>more</li> <li><img alt="two"></li></ol>
    <blockquote>new<blockquote><pre>a  b\nc</pre></blockquote></blockquote>
    <table><tr><td><div>x</div></td> <td>1</td></tr></table>`;
  assert.equal(
    textOf(html),
    'See this <https://a.test/x> and a.test\n1. one\n   more\n2. [two]\n> new\n>> a  b\n>> c\nx\t1',
  );
});

test('text alternative: any plain text: survives a switch to rich text and back', async () => {
  const text = fc.string({ unit: fc.constantFrom('a', ' ', '\n', '<b>', '&amp;', '"') });
  await fc.assert(fc.property(text, (typed) => textOf(textToHtml(typed)) === typed));
});

test('signature: another sender: replaces it above the quote, unless it was edited', () => {
  const quote = '\n\nAl wrote:\n> Jo';
  assert.equal(replaceTextSignature(`Hi\n\nJo${quote}`, 'Jo', 'Sales'), `Hi\n\nSales${quote}`);
  assert.equal(replaceTextSignature('Hi\n\nJo\nPS', 'Jo', 'Sales'), 'Hi\n\nJo\nPS\n\nSales');
});

test('plain text: Enter within a quoted line: opens an own line, and the rest stays quoted', () => {
  const typed = (marked: string): string => {
    const [before = '', after = ''] = marked.split('|');
    const { text, cursor } = breakInQuote(before + after, before.length, before.length) ?? { text: '\n', cursor: 1 };
    return `${before}${text.slice(0, cursor)}Yes${text.slice(cursor)}${after}`;
  };
  assert.equal(typed('Hi\n>> Friday?| Or Monday?'), 'Hi\n>> Friday?\nYes\n>> Or Monday?');
  assert.equal(typed('> Friday? |Or Monday?'), '> Friday? \nYes\n> Or Monday?');
  assert.equal(typed('> Friday?|\n> Monday?'), '> Friday?\nYes\n> Monday?');
  assert.equal(typed('> Friday?\nMy| own'), '> Friday?\nMy\nYes own');
});
