/** The meaning of the RTF control words and fonts that affect a body's text. */

export interface Font {
  /** In lower case. */
  name: string;
  codePage: number | undefined;
  /** The generic family of CSS. */
  family?: string | undefined;
}

export const FONT_FAMILIES: ReadonlyMap<string, string> = new Map([
  ['froman', 'serif'],
  ['fswiss', 'sans-serif'],
  ['fmodern', 'monospace'],
]);

/** Groups that hold no body text, and are not marked as optional by `\*`. */
export const SKIPPED_GROUPS: ReadonlySet<string> = new Set(
  (
    'colortbl filetbl footer footerf footerl footerr header headerf headerl headerr info listtable nonesttables ' +
    'nonshppict objdata pict pntxta pntxtb revtbl shprslt sp stylesheet tc xe'
  ).split(' '),
);

/** Optional groups that do hold body text: text boxes, and the ends of rows in nested tables. */
export const READ_OPTIONAL_GROUPS: ReadonlySet<string> = new Set(['shpinst', 'nesttableprops']);

export const CHARACTERS: ReadonlyMap<string, string> = new Map(
  Object.entries({
    par: '\n',
    line: '\n',
    page: '\n',
    sect: '\n',
    tab: '\t',
    emdash: '—',
    endash: '–',
    emspace: '\u2003',
    enspace: '\u2002',
    qmspace: '\u2005',
    bullet: '•',
    lquote: '‘',
    rquote: '’',
    ldblquote: '“',
    rdblquote: '”',
    zwj: '\u200d',
    zwnj: '\u200c',
    '~': '\u00a0',
    _: '\u2011',
  }),
);

/** The code pages of the document's `\mac`, `\pc` and `\pca`. */
export const DOCUMENT_CODE_PAGES: ReadonlyMap<string, number> = new Map([
  ['mac', 10_000],
  ['pc', 437],
  ['pca', 850],
]);

/** By the number of `\fcharset`. Other fonts use the document's code page. */
export const FONT_CODE_PAGES: ReadonlyMap<number, number> = new Map([
  [0, 1252],
  [77, 10_000],
  [128, 932],
  [129, 949],
  [134, 936],
  [136, 950],
  [161, 1253],
  [162, 1254],
  [163, 1258],
  [177, 1255],
  [178, 1256],
  [186, 1257],
  [204, 1251],
  [222, 874],
  [238, 1250],
  [254, 437],
  [255, 850],
]);

/** The bullets, smileys and arrows that Word's automatic formatting takes from symbol fonts. */
export const SYMBOL_FONTS: ReadonlyMap<string, Readonly<Record<number, string>>> = new Map([
  ['symbol', { 183: '•' }],
  ['wingdings', { 74: '☺', 75: '😐', 76: '☹', 118: '❖', 167: '▪', 216: '➢', 223: '←', 224: '→', 232: '➔', 252: '✓' }],
]);
