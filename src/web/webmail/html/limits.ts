/** The bounds of rendering one message body. */

export const htmlLimits = {
  quoteDepth: 10,
  /** A longer quote is folded even in the middle of a reply. */
  openQuoteCharacters: 800,
  /** In plain text. Further URLs stay text. */
  links: 5_000,
  highlights: 1_000,
  /** A taller message scrolls inside its frame. */
  framePixels: 200_000,
  /** Media queries can make the content's height depend on the frame's, so that it never settles. */
  frameResizes: 500,
  /** A wide message shrinks to fit, down to this scale. Below it, it scrolls sideways. */
  smallestZoom: 0.5,
  frameRetryMs: 2_000,
} as const;
